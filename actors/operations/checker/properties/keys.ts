/**
 * Checks keyed actors, along the history of each replica's state (../copies.ts).
 *
 * A confirmed message *follows* the last confirmed one that its state had been through. If two follow the same, the
 * history *forks*: the later one has met a state without the earlier one. Each loss that is allowed excuses one fork,
 * between a message from before that loss and one of a later send epoch.
 *
 * A group that is split off goes on with its parent's past. So the history of a key or a shard runs through several groups.
 */
import { ownerOfGroup, shardAt, siblingOf } from '../../../../lib/shard-names.js';
import { type Copies, type Copy, follow, keyOf, type Step } from '../copies.js';
import { violate, type Finding } from '../finding.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { type History, type Of, only, type TracedView } from '../history.js';
import { withPositions } from '../keyed-copies.js';
import { Splits } from './splits.js';

type Keyed = Of<'keyed'>;

/** A message at a keyed actor. All replicas give it the same name. */
interface Message {
  readonly name: string;
  readonly step: Keyed;
}

/** What a group's state has been through. Null stands for no message, and undefined for one that no trace shows. */
interface Past {
  start: null | undefined;
  /** True if it began empty. */
  isBlank: boolean;
  /** Its last split. */
  split: Of<'split'> | null;
  /** The last message, and its number among those of its position. */
  last: Keyed | null;
  turn: number;
  /** The last confirmed message. */
  confirmed: Message | null | undefined;
  /** By key: the last message, and the last confirmed one. */
  keys: Map<string, { readonly last: Message; readonly confirmed: Message | null | undefined }>;
  /** By shard: the last confirmed message. */
  shards: Map<number, Message>;
}

/**
 * KEY-HISTORY: a key is in one shard, its messages come in one order at all replicas, and the confirmed ones lie in one
 * history. It changes its group only by a split, after which the parent applies nothing for it.
 *
 * KEY-KEPT: a shard confirms a message, or answers a read through a contact, only in a state that has all that it has
 * confirmed before. Only a shard that is given up or forced, or that is in memory and loses its placement, may lack some.
 */
export function keys(one: Finding, kept: Finding, history: History, copies: Copies): void {
  const all = copies.all.filter(({ steps }) => steps.some(({ e }) => e === 'keyed' || e === 'split'));
  if (all.length === 0) return;
  const groups = new Set(all.map(({ group }) => group));
  const confirmed = confirmedIn(copies.records, groups);
  const durable = new Set(only('resumed', history.records).map(({ g }) => g));
  const losses = lossesIn(history, copies.records, durable);
  const ofKey = new Forks(history, losses, (first, second, loss) => {
    if (!loss) violate(one, `key ${second.k} of ${second.g} has two histories`, first, second);
  });
  const lacks: Report = (first, second, loss) => {
    if (loss) (kept.excused ??= []).push({ property: kept.property, sentence: loss.why, events: [first, second] });
    else violate(kept, `${second.g} confirms two messages, each in a state that lacks the other`, first, second);
  };
  const ofGroup = new Forks(history, losses, lacks);
  const ofShard = new Forks(history, losses, (first, second, loss) => {
    if (first.g !== second.g) lacks(first, second, loss);
  });
  const splits = new Splits<Pick<Past, 'start' | 'keys' | 'shards'>>(one);
  const isAgreed = agreementIn(durable, all);
  const homes = new Map<string, Keyed>();
  const befores = new Map<string, { readonly step: Keyed; readonly before: string }>();
  const take = (past: Past, step: Keyed): void => {
    const { g, k } = step;
    past.turn = past.last && placeOf(past.last) === placeOf(step) ? past.turn + 1 : 0;
    past.last = step;
    const message = { name: keyOf(placeOf(step), past.turn), step };
    const key = past.keys.get(k) ?? { last: past.start, confirmed: past.start };
    const home = homes.getOrInsertComputed(keyOf(ownerOfGroup(g), k), () => step);
    const shard = shardOf(step);
    const address = siblingOf(g, shard);
    const homeAddress = siblingOf(home.g, shardOf(home));
    if (homeAddress !== address && isOfOneLife(history, home, step))
      violate(one, `key ${k} is in ${[homeAddress, address].sort().join(' and ')}`, home, step);
    else if (home.g !== g && past.isBlank && splits.hasMade(g) && lossesBetween(losses, home.g, g).length === 0)
      violate(one, `key ${k} has come from ${home.g} to ${g} without its past`, home, step);
    if (past.split && shard >= shardAt(past.split.to))
      violate(one, `${g} applies a message for key ${k}, which it has split off`, past.split, step);
    one.held += 1;
    if (key.last !== undefined && isAgreed(step) && !copies.diverged.has(g)) {
      const before = keyOf(k, key.last?.name ?? '');
      const other = befores.getOrInsertComputed(message.name, () => ({ step, before }));
      if (other.before !== before)
        violate(one, `the replicas of ${g} differ in the past of key ${k}`, other.step, step);
    }
    const isConfirmed = confirmed.has(placeOf(step)) && isAgreed(step);
    past.keys.set(k, { last: message, confirmed: isConfirmed ? message : key.confirmed });
    if (!isConfirmed) return;
    kept.held += 1;
    ofKey.add(keyOf(address, k), key.confirmed, message);
    ofShard.add(address, past.shards.get(shard) ?? past.start, message);
    ofGroup.add(g, past.confirmed, message);
    past.shards.set(shard, message);
    past.confirmed = message;
  };
  const advance = (past: Past, step: Step): void => {
    if (step.e === 'keyed') take(past, step);
    else if (step.e === 'split') {
      past.split = step;
      splits.add(step, { start: past.start, keys: new Map(past.keys), shards: new Map(past.shards) });
    } else if (step.e === 'split-off') {
      const parent = splits.pastOf(step, copies.diverged);
      past.isBlank = false;
      past.start = parent?.start;
      past.keys = new Map(parent?.keys);
      past.shards = new Map(parent?.shards);
    }
  };
  const placed = withPositions(copies.all.filter(({ group }) => groups.has(group)));
  // parents come first
  const byFirst = [...Map.groupBy(placed, ({ group }) => shardAt(group))].sort(([a], [b]) => a - b);
  for (const [, some] of byFirst) follow({ ...copies, all: some }, { begin, step: advance });
  ofKey.judge();
  ofShard.judge();
  ofGroup.judge();
}

function begin(isKnown: boolean): Past {
  const start = isKnown ? null : undefined;
  return {
    start,
    isBlank: isKnown,
    split: null,
    last: null,
    turn: 0,
    confirmed: start,
    keys: new Map(),
    shards: new Map(),
  };
}

function shardOf({ g, s }: Keyed): number {
  return s ?? shardAt(g);
}

/** An event at which a shard may lose messages, with the number of the configuration at that time. */
interface AllowedLoss {
  readonly why: 'it was given up' | 'it was forced on' | 'its placement was lost too';
  readonly dom: string;
  readonly k: number;
  readonly t: number;
}

type Losses = (shard: string) => readonly AllowedLoss[];

/** The losses of two groups, and of those through which a shard can have gone from one to the other. */
function lossesBetween(lossesOf: Losses, one: string, other: string): AllowedLoss[] {
  const first = Math.min(shardAt(one), shardAt(other));
  const length = Math.abs(shardAt(one) - shardAt(other)) + 1;
  return Array.from({ length }, (_, i) => lossesOf(siblingOf(one, first + i))).flat();
}

type Report = (first: Keyed, second: Keyed, loss: AllowedLoss | undefined) => void;

/** Finds the forks of a key, a shard or a group, each with the loss that excuses it. */
class Forks {
  /** By subject, and by message: the messages that follow it. */
  readonly #followers = new Map<string, Map<string, Message[]>>();

  constructor(
    private readonly history: History,
    private readonly lossesOf: Losses,
    private readonly report: Report,
  ) {}

  add(subject: string, before: Message | null | undefined, message: Message): void {
    if (before === undefined) return;
    const links = this.#followers.getOrInsertComputed(subject, () => new Map<string, Message[]>());
    const followers = links.getOrInsertComputed(before?.name ?? '', () => []);
    if (!followers.some(({ name }) => name === message.name)) followers.push(message);
  }

  /** Reports each fork. */
  judge(): void {
    for (const links of this.#followers.values()) {
      const counts = new Map<string, number>();
      for (const followers of links.values()) {
        const steps = followers.map(({ step }) => step);
        steps.sort((a, b) => (a.dom === b.dom ? Number(a.v) - Number(b.v) : a.t - b.t));
        for (const [i, second] of steps.slice(1).entries()) {
          const first = steps[i]!;
          const losses = lossesBetween(this.lossesOf, first.g, second.g);
          const loss = losses.find((each) => this.#parts(each, first, second));
          const pair = keyOf(first.g, second.g);
          const count = (counts.get(pair) ?? 0) + (loss ? 1 : 0);
          counts.set(pair, count);
          this.report(first, second, count <= losses.length ? loss : undefined);
        }
      }
    }
  }

  /** True if the shard began again between two messages, and the loss came after the first. */
  #parts({ dom, k, t }: AllowedLoss, one: Keyed, other: Keyed): boolean {
    const epochs = this.history.groups.get(one.g)?.lineages.get(other.dom)?.epochs ?? [];
    // only the clocks order lineages. Two may run side by side, and then the loss may come before both messages
    if (one.dom !== other.dom)
      return t <= other.t && (dom === other.dom || t >= one.t || epochs.flat().some((view) => timeOf(view) <= t));
    const epochOf = ({ v }: Keyed) => epochs.find((views) => views.some(({ id }) => id === v));
    return dom === one.dom && k > Number(one.v) && (one.g !== other.g || epochOf(one) !== epochOf(other));
  }
}

/**
 * Tells whether the group has given a step its position. A copy in memory that resumes also applies the multicasts
 * that had none yet (rule H3), and numbers them by itself.
 */
function agreementIn(durable: ReadonlySet<string>, copies: readonly Copy[]): (step: Keyed) => boolean {
  const nameOf = (step: Keyed): string => keyOf(placeOf(step), step.k, step.time);
  const steps = copies.flatMap((copy) => copy.steps.filter((step) => step.e === 'keyed'));
  const delivered = new Set(steps.filter(({ replayed }) => !replayed).map(nameOf));
  return (step) => !step.replayed || durable.has(step.g) || delivered.has(nameOf(step));
}

function timeOf({ stays }: TracedView): number {
  return Math.min(...stays.map(({ record }) => record.t));
}

function placeOf({ g, dom, v, pos }: Pick<Keyed, 'g' | 'dom' | 'v' | 'pos'>): string {
  return keyOf(g, dom, v, pos);
}

/** False if the actors may have begun anew, with another number of shards. */
function isOfOneLife(history: History, one: Keyed, other: Keyed): boolean {
  const numberOf = ({ g }: Keyed): string => g.slice(g.lastIndexOf('of'));
  return numberOf(one) === numberOf(other) || breaksOf(history, ownerOfGroup(one.g)).length === 0;
}

/** The views with which a group has begun again because no member carried it on. */
function breaksOf({ groups }: History, group: string): TracedView[] {
  const lineages = [...(groups.get(group)?.lineages.values() ?? [])];
  return lineages.flatMap(({ epochs }) => epochs.flatMap((views) => views.slice(0, 1))).slice(1);
}

/** The places of the requests that their clients know to be done. */
function confirmedIn(records: readonly Traced[], groups: ReadonlySet<string>): Set<string> {
  const lineages = new Map<string, string>();
  const places = new Map<string, Set<string>>();
  const done: string[] = [];
  for (const record of records) {
    if (!('g' in record) || !groups.has(record.g ?? '')) continue;
    if (record.e === 'view') lineages.set(keyOf(record.p, record.g), record.dom);
    else if (record.e === 'asked' && record.outcome === 'ok') done.push(record.r);
    else if (record.e === 'deliver' && record.r !== undefined && !record.repeated) {
      const place = placeOf({ pos: 0, ...record, dom: lineages.get(keyOf(record.p, record.g)) ?? '' });
      places.getOrInsertComputed(record.r, () => new Set()).add(place);
    }
  }
  // a request whose first delivery was lost with its shard has two places, and no record says which one counts
  return new Set(done.flatMap((request) => (places.get(request)?.size === 1 ? [...places.get(request)!] : [])));
}

/** When each shard was allowed to lose messages. */
function lossesIn(history: History, records: readonly Traced[], durable: ReadonlySet<string>): Losses {
  const ordered = new Map<string, Map<string, AllowedLoss>>();
  const views = new Map<string, Of<'view'>>();
  const note = ({ g, t }: Of<'given-up' | 'resumed'>, name: string, loss: Omit<AllowedLoss, 't'>): void => {
    const losses = ordered.getOrInsertComputed(g, () => new Map<string, AllowedLoss>());
    losses.set(name, { ...loss, t: Math.min(t, losses.get(name)?.t ?? t) });
  };
  for (const record of records) {
    if (record.e === 'view') views.set(keyOf(record.p, record.g), record);
    else if (record.e === 'given-up') {
      const { dom = '', k = 0 } = views.get(keyOf(record.p, record.g)) ?? {};
      note(record, record.f, { why: 'it was given up', dom, k });
    } else if (record.e === 'resumed' && record.forced) {
      const { dom, v } = record;
      note(record, keyOf(dom, v), { why: 'it was forced on', dom, k: Number(v) });
    }
  }
  const withPlacement = (view: TracedView): AllowedLoss => ({
    why: 'its placement was lost too',
    dom: view.lineage.dom,
    k: view.k,
    t: timeOf(view),
  });
  return (group) => [
    ...(ordered.get(group)?.values() ?? []),
    ...(durable.has(group) ? [] : breaksOf(history, ownerOfGroup(group)).map(withPlacement)),
  ];
}
