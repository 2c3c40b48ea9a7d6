/** The steps of the model. Messages arrive in any order, and each timer may fire at any moment. */
import { createHash } from 'node:crypto';
import type { Kind, Model } from '../../splits/search.js';
import { Coordinator } from './coordinator.js';
import { pin, replace, spend } from './faults.js';
import { admissible, admit, advance, canGrant, grant } from './keys.js';
import { leave, openVisits, settle } from './participant.js';
import { flawOf, isFinished } from './promises.js';
import { answerInquiry, giveWay, takeSettled } from './root.js';
import { senderOf, takeVisited } from './runs.js';
import { copy, type Message, type State, type Term, termOn } from './state.js';
import { Script, type World } from './world.js';

/** Offers a step of one coordinator. */
type Act = (words: string, change: (next: Coordinator) => void, kind?: Kind) => void;

/** Locking and commit in one world. */
export function transactions(world: World): Model<State> {
  const script = new Script(world);
  const terms = script.objects.map((at) =>
    termOn(at, { value: '', lock: '', intents: [], decisions: {}, answers: {} }),
  );
  const history = { begun: {}, waiting: {}, results: {} };
  return {
    first: { terms, network: [], faults: world.faults, ...history, pins: undefined, flaw: undefined },
    copy,
    keyOf,
    flawOf: (state) => flawOf(script, state),
    isFinished: (state) => isFinished(script, state),
    steps(state, offer) {
      for (const [place, term] of state.terms.entries()) {
        const act: Act = (words, change, kind) => {
          const step = (next: State): void => {
            change(new Coordinator(script, next, next.terms[place] as Term));
            comeToRest(script, next);
          };
          offer(`${term.isDeposed ? 'deposed ' : ''}${term.at} ${words}`, step, kind);
        };
        const self = new Coordinator(script, state, term);
        for (const steps of [ownSteps, arrivals, inquiries, faults]) steps(self, act);
      }
      if (state.faults.backups && !state.pins) offer('a backup holds all nodes', hold, 'fault');
    },
  };
}

/** States that differ only in the numbers of their ids have one key. */
function keyOf(state: State): string {
  const ids: string[] = [];
  const text = JSON.stringify(state).replace(/"[a-z]\d+/g, (id) => {
    if (!ids.includes(id)) ids.push(id);
    return `${id.charAt(1)}${ids.indexOf(id)}`;
  });
  return createHash('sha1').update(text).digest('base64');
}

function hold(state: State): void {
  spend(state, 'backups');
  state.pins = {};
}

/** Lets all do what they do at once, and drops the messages that can change nothing any more. */
function comeToRest(script: Script, state: State): void {
  const all = state.terms.map((term) => new Coordinator(script, state, term));
  for (const self of all) while (!state.flaw && advance(self));
  const running = state.terms.flatMap(({ roots }) => roots.map(({ attempt }) => attempt));
  const late = state.network.filter(({ kind, attempt }) => kind === 'visit' && !running.includes(attempt));
  const lost = late.slice(state.faults.stragglers ?? late.length);
  state.network = state.network.filter((message) => !lost.includes(message));
  const matters = (message: Message): boolean => all.some((self) => concerns(self, message));
  state.network = state.network.filter(matters);
  // a new term could still get a parcel's request, or want its message
  if (state.faults.crashes || state.faults.depositions) return;
  for (const term of state.terms) term.outbox = term.outbox.filter(({ message }) => matters(message));
}

/** False if the attempt has no claim at this term, and can never get one. */
function mayClaim({ script, state, term }: Coordinator, attempt: string): boolean {
  if (!script.has('an attempt has a fresh id')) return true;
  if ([term.confirmed, ...term.staged].some(({ lock }) => lock === attempt)) return true;
  const requests = state.terms.flatMap(({ outbox }) => outbox.flatMap(({ request }) => request ?? []));
  const visits = [...state.network, ...requests].filter(({ kind }) => kind === 'visit');
  const alive = state.terms.flatMap((each) => [...each.roots, ...openVisits(each)]);
  return [...term.claims, ...visits, ...alive].some((each) => each.attempt === attempt);
}

function concerns(self: Coordinator, message: Message): boolean {
  const { script, term, rows } = self;
  const { attempt } = message;
  if (message.to !== term.at) return false;
  if (message.kind === 'settle') return message.tip !== '' || mayClaim(self, attempt);
  if (message.kind === 'visited') return senderOf(term, message.visit) !== undefined;
  if (message.kind === 'settled') return term.awaited.includes(`${attempt} ${message.from}`);
  if (message.kind !== 'wound' || term.roots.some((root) => root.attempt === attempt)) return true;
  return attempt in rows.decisions && !script.has('a staged decision ignores wounds');
}

function ownSteps(self: Coordinator, act: Act): void {
  const { script, state, term } = self;
  for (const call of admissible(self)) act(`takes the call ${call.name}`, (next) => admit(next, call));
  if (canGrant(self)) act('grants its lock', grant);
  for (const { attempt, isPatient } of term.claims) {
    if (!term.worker || isPatient || !script.has('patience ends')) continue;
    const retreat = script.methodOf(attempt).at === term.at ? giveWay : leave;
    act(`ends the patience of ${attempt}`, (next) => retreat(next, attempt, `blocked at ${term.at}`));
  }
  if (term.isDeposed) return act('ends', (next) => next.state.terms.splice(state.terms.indexOf(term), 1));
  if (term.staged.length > 0) act('confirms a commit', (next) => next.confirm());
  if (state.pins && !(term.at in state.pins)) act('pins its log', pin);
}

function arrivals(self: Coordinator, act: Act): void {
  for (const message of self.state.network.filter((each) => concerns(self, each))) {
    const isRequest = message.kind === 'visit' || message.kind === 'settle';
    const words = `gets ${message.kind} ${detailOf(message)} of ${message.attempt}`;
    const once = (next: Coordinator): void => {
      next.state.network = next.state.network.filter((each) => each !== message);
      take(next, message);
    };
    const repeatedly = (next: Coordinator): void => {
      spend(next.state, 'repeats');
      take(next, message);
    };
    // a request that reaches a deposed term stays open, so it is always a repeated one
    if (!isRequest || !self.term.isDeposed) act(words, once);
    if (isRequest && self.state.faults.repeats) act(`${words}, which will come again`, repeatedly, 'fault');
  }
}

function detailOf(message: Message): string {
  if (message.kind === 'visit') return message.method || 'to lock';
  if (message.kind === 'visited') return message.retreat ?? detailOf(message.visit);
  if (message.kind === 'settle') return message.tip || 'without a tip';
  return message.kind === 'settled' ? `from ${message.from}` : 'from a rival';
}

function take(self: Coordinator, message: Message): void {
  if (message.kind === 'visited') return takeVisited(self, message);
  if (message.kind === 'settle') return settle(self, message);
  if (message.kind === 'settled') return takeSettled(self, message.attempt, message.from);
  if (message.kind === 'wound') return giveWay(self, message.attempt, 'wounded');
  const claim = self.claim(message.attempt, message.isPatient);
  claim.visits = [...claim.visits, message];
}

/** A participant asks until it has an answer, so its inquiry may arrive as long as it has a claim. */
function inquiries({ script, state, term }: Coordinator, act: Act): void {
  if (!script.has('a participant asks')) return;
  for (const { at, claims } of state.terms.filter((other) => other.at !== term.at && !other.isDeposed)) {
    for (const { attempt } of claims.filter((claim) => script.methodOf(claim.attempt).at === term.at))
      act(`is asked by ${at} about ${attempt}`, (next) => answerInquiry(next, attempt, at));
  }
}

function faults({ state, term }: Coordinator, act: Act): void {
  for (const fault of ['crashes', 'depositions'] as const) {
    if (term.isDeposed || !state.faults[fault]) continue;
    for (const [kept, rows] of [term.confirmed, ...term.staged].entries()) {
      const words = `${fault === 'crashes' ? 'crashes' : 'is deposed'}; ${kept} of ${term.staged.length} commits survive`;
      act(words, (next) => replace(next, rows, fault), 'fault');
    }
  }
}
