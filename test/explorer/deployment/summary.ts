/**
 * What makes two worlds the same to the search: the cut, and what each node knows and has decided about the domain and
 * its group. Timers, counters and packets on their way are left out. Of incarnations, foundings, decree numbers and
 * ballots only the order counts, and the names of the machines do not.
 *
 * The summary only chooses the worlds in which the next fault is tried. Each run is one of the real code, so whatever
 * the search finds can happen.
 */
import type { Acceptor } from '../../../lib/membership/consensus.js';
import type { Membership } from '../../../lib/membership/control.js';
import { founderOf } from '../../../lib/membership/domain-ids.js';
import type { Estate } from '../../../lib/membership/restart/estate.js';
import { readVotes } from '../../../lib/membership/restart/votes-form.js';
import { sequelOf } from '../../../lib/membership/restart/votes.js';
import { seatsOf } from '../../../lib/membership/roster.js';
import type { Change, DomainState, Holder } from '../../../lib/membership/state.js';
import { type History, group } from './program.js';
import { type Machine, type Process, type World, linkBit, names } from './world.js';

/**
 * A text for each machine, which changes whenever something changes there. In it `#` precedes an incarnation, `&` a
 * founding, `@` a decree number, `^` a round of ballots and `%` a machine.
 */
export function sketch(world: World): string[] {
  return world.machines.map(({ process, votes }) => (process ? ofProcess(world, process) : ofFolder(votes)));
}

/** The summary of a world with this sketch. */
export function summarize(world: World, parts: readonly string[]): string {
  const order = [...world.machines].sort((a, b) => a.incarnation - b.incarnation);
  const cut = order.map((from) => order.map((to) => Number((world.cut & linkBit(from.index, to.index)) !== 0)));
  const text = order.map(({ index, incarnation }) => (incarnation === 0 ? '' : parts[index])).join('\n');
  const tokens = new Set(text.match(token));
  const renamed = new Map([...tokens].map((one) => [one, rename(world, order, one, tokens)]));
  const sorted = (list: string): string => list.slice(1, -1).split(',').sort().join();
  return cut.join('') + text.replace(token, (one) => renamed.get(one)!).replace(/\{[^}]*\}/g, sorted);
}

const token = /[#&@^%]\d+/g;

function rename({ lives }: World, order: readonly Machine[], one: string, all: ReadonlySet<string>): string {
  const [kind, value] = [one[0]!, Number(one.slice(1))];
  const place = (machine: number): string => names[order.findIndex(({ index }) => index === machine)]!;
  if (kind === '%') return place(value);
  const later = [...all]
    .filter((other) => other[0] === kind)
    .map((other) => Number(other.slice(1)))
    .filter((other) => other > value && (kind !== '#' || lives[other] === lives[value]));
  return (kind === '#' ? place(lives[value]!) : kind) + later.length;
}

const life = (id: string): string => id.slice(id.indexOf('#'));
const founding = (id: string): string => `&${founderOf(id as DomainState['id'])}`;
const place = (address: string): string => `%${names.indexOf(address)}`;
/** Things whose order does not count. */
const set = <T>(all: Iterable<T>, spell: (one: T) => string): string => `{${Array.from(all, spell).join()}}`;
const flags = (...all: readonly boolean[]): string => all.map(Number).join('');

function ofProcess(world: World, { node, program }: Process): string {
  const member = node.groups.get(group);
  const copy = node.copies.get(group);
  const { state, earlier, had } = program;
  const last = world.writes.confirmed.at(-1) ?? [];
  const isWhole = (history: History): boolean => history.length >= last.length;
  return [
    ofMembership(node.membership),
    member?.status,
    member?.replica.kind,
    member?.flush && flags(member.flush.cut !== null),
    copy && `&${copy.founder}@${copy.last}`,
    flags(state !== null, isWhole(state ?? [...(earlier?.state ?? []), ...(earlier?.rest ?? [])])),
    flags(had.has(last[0] ?? 0), had.has(last.at(-1) ?? 0), earlier?.wasAlone === true),
  ].join(' ');
}

function ofMembership(m: Membership): string {
  const { phase, state, estate, instance } = m;
  const sequel = sequelOf(m);
  const isSeated = (id: string): boolean => state?.nodes.some((node) => node.id === id) === true;
  const gone = state?.nodes.filter(({ incarnation }) => (m.peers.get(incarnation)?.goneAt ?? null) !== null) ?? [];
  const others = [...m.sightings].filter(([id]) => id !== state?.id);
  return [
    life(m.id),
    phase.kind,
    phase.kind === 'joining' ? founding(phase.domain) : '',
    flags(m.suspicion.quorate, m.complete, m.isWritten, state === null && m.profile.capabilities.isReturning),
    ofState(state),
    estate && ofEstate(estate, state),
    ofAcceptor(instance.acceptor),
    instance.proposer.kind,
    set([...m.suspects].filter(isSeated), life),
    set(gone, ({ id }) => life(id)),
    set(others, ([id, { strongerSince }]) => founding(id) + flags(strongerSince !== null)),
    set(m.admission.excludedFrom, place),
    state === null ? sequel.holders.map(ofHolder).join('') + flags(sequel.founds) : '',
    set(m.ledger.ended.slice(-1), founding),
  ].join(' ');
}

function ofEstate({ state, lives, attempt, present, overSince }: Estate, own: DomainState | null): string {
  const seated = seatedAmong(lives, own ?? state);
  const call = flags(attempt !== null, Boolean(attempt?.decree), overSince !== null);
  return [own === null ? ofState(state) : '', seated, call, set(present.keys(), life)].join(' ');
}

function seatedAmong(lives: readonly number[], state: DomainState | null): string {
  const seats = state ? seatsOf(state).map(({ id }) => life(id)) : [];
  return seats.filter((seat) => lives.includes(Number(seat.slice(1)))).join('');
}

function ofFolder(bytes: Uint8Array | null): string {
  if (bytes === null) return 'down';
  const votes = readVotes(bytes);
  return ['down', ofState(votes.state), seatedAmong(votes.lives, votes.state), ofAcceptor(votes)].join(' ');
}

function ofAcceptor({ promised, accepted }: Acceptor): string {
  const ballot = ({ round, rank }: Acceptor['promised']): string => (round === 0 ? '' : `^${round}.${rank}`);
  return `${ballot(promised)}/${accepted ? ballot(accepted.ballot) + accepted.decree.changes.map(ofChange).join('') : ''}`;
}

function ofChange(change: Change): string {
  return change.kind + (change.kind === 'join' ? `#${change.incarnation}` : life(change.node));
}

function ofHolder({ id, founder, last }: Holder): string {
  return `${life(id)}&${founder}@${last}`;
}

const spelled = new WeakMap<DomainState, string>();

function ofState(state: DomainState | null): string {
  if (state === null) return '';
  const { id, number, nodes, groups, roster } = state;
  const text =
    spelled.get(state) ??
    [
      `${founding(id)}@${number}`,
      nodes.map((node) => life(node.id)).join(''),
      groups
        .get(group)
        ?.members.map(({ node }) => life(node))
        .join(''),
      roster?.voters,
      roster?.vacant.map((seat) => life(seat.id)).join(''),
      roster?.holders.map(ofHolder).join(''),
    ].join('/');
  spelled.set(state, text);
  return text;
}
