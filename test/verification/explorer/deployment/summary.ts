/**
 * What makes two worlds the same to the search: the cut, and what each node knows and has decided about the domain and
 * its group. Timers, counters and packets on their way are left out. Of incarnations, lineages, configuration change
 * numbers and ballots only the order counts, and the names of the machines do not.
 *
 * The summary only chooses the worlds in which the next fault is tried. Each run is one of the real code, so whatever
 * the search finds can happen.
 */
import type { Acceptor } from '../../../../lib/membership/consensus.js';
import type { Control } from '../../../../lib/membership/control.js';
import { bootstrapperOf } from '../../../../lib/membership/domain-ids.js';
import type { RecoveredState } from '../../../../lib/membership/restart/recovered-state.js';
import { readVotes } from '../../../../lib/membership/restart/votes-form.js';
import { sequelOf } from '../../../../lib/membership/restart/votes.js';
import { seatsOf } from '../../../../lib/membership/roster.js';
import type { Change, Config, Holder } from '../../../../lib/membership/configuration.js';
import { type History, group } from './program.js';
import { type Machine, type Process, type World, linkBit, names } from './world.js';

/**
 * A text for each machine, which changes whenever something changes there. In it `#` precedes an incarnation, `&` a
 * lineage, `@` a configuration change number, `^` a round of ballots and `%` a machine.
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

function rename({ incarnations }: World, order: readonly Machine[], one: string, all: ReadonlySet<string>): string {
  const [kind, value] = [one[0]!, Number(one.slice(1))];
  const place = (machine: number): string => names[order.findIndex(({ index }) => index === machine)]!;
  if (kind === '%') return place(value);
  const later = [...all]
    .filter((other) => other[0] === kind)
    .map((other) => Number(other.slice(1)))
    .filter((other) => other > value && (kind !== '#' || incarnations[other] === incarnations[value]));
  return (kind === '#' ? place(incarnations[value]!) : kind) + later.length;
}

const incarnation = (id: string): string => id.slice(id.indexOf('#'));
const lineage = (id: string): string => `&${bootstrapperOf(id as Config['id'])}`;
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
    copy && `&${copy.bootstrapper}@${copy.last}`,
    copy && flags((copy.heir ?? copy.bootstrapper) !== copy.bootstrapper),
    flags(state !== null, isWhole(state ?? [...(earlier?.state ?? []), ...(earlier?.rest ?? [])])),
    flags(had.has(last[0] ?? 0), had.has(last.at(-1) ?? 0), earlier?.wasAlone === true),
  ].join(' ');
}

function ofMembership(m: Control): string {
  const { phase, config, recovered, instance } = m;
  const sequel = sequelOf(m);
  const isSeated = (id: string): boolean => config?.nodes.some((node) => node.id === id) === true;
  const gone = config?.nodes.filter(({ incarnation }) => (m.peers.get(incarnation)?.goneAt ?? null) !== null) ?? [];
  const others = [...m.discoveredDomains].filter(([id]) => id !== config?.id);
  return [
    incarnation(m.id),
    phase.kind,
    phase.kind === 'joining' ? lineage(phase.domain) : '',
    flags(m.suspicion.quorate, m.complete, m.isWritten, config === null && m.profile.isReturning),
    ofState(config),
    recovered && ofRecovered(recovered, config),
    ofAcceptor(instance.acceptor),
    instance.proposer.kind,
    set([...m.suspects].filter(isSeated), incarnation),
    set(gone, ({ id }) => incarnation(id)),
    set(others, ([id, { strongerSince }]) => lineage(id) + flags(strongerSince !== null)),
    set(m.admission.excludedFrom, place),
    config === null ? sequel.holders.map(ofHolder).join('') + flags(sequel.bootstraps) : '',
    ...(sequel.dissolved === undefined ? [] : [lineage(sequel.dissolved)]),
    set(m.ledger.ended.slice(-1), lineage),
  ].join(' ');
}

function ofRecovered(
  { config, incarnations, attempt, present, overSince }: RecoveredState,
  own: Config | null,
): string {
  const seated = seatedAmong(incarnations, own ?? config);
  const call = flags(attempt !== null, Boolean(attempt?.configChange), overSince !== null);
  return [own === null ? ofState(config) : '', seated, call, set(present.keys(), incarnation)].join(' ');
}

function seatedAmong(incarnations: readonly number[], config: Config | null): string {
  const seats = config ? seatsOf(config).map(({ id }) => incarnation(id)) : [];
  return seats.filter((seat) => incarnations.includes(Number(seat.slice(1)))).join('');
}

function ofFolder(bytes: Uint8Array | null): string {
  if (bytes === null) return 'down';
  const votes = readVotes(bytes);
  return ['down', ofState(votes.config), seatedAmong(votes.incarnations, votes.config), ofAcceptor(votes)].join(' ');
}

function ofAcceptor({ promised, accepted }: Acceptor): string {
  const ballot = ({ round, rank }: Acceptor['promised']): string => (round === 0 ? '' : `^${round}.${rank}`);
  return `${ballot(promised)}/${accepted ? ballot(accepted.ballot) + accepted.configChange.changes.map(ofChange).join('') : ''}`;
}

function ofChange(change: Change): string {
  if (change.kind === 'found') return change.kind;
  return change.kind + (change.kind === 'join' ? `#${change.incarnation}` : incarnation(change.node));
}

function ofHolder({ id, bootstrapper, last }: Holder): string {
  return `${incarnation(id)}&${bootstrapper}@${last}`;
}

const spelled = new WeakMap<Config, string>();

function ofState(config: Config | null): string {
  if (config === null) return '';
  const { id, number, nodes, groups, roster } = config;
  const text =
    spelled.get(config) ??
    [
      `${lineage(id)}@${number}`,
      nodes.map((node) => incarnation(node.id)).join(''),
      groups
        .get(group)
        ?.members.map(({ node }) => incarnation(node))
        .join(''),
      config.isFounded,
      roster?.voters,
      roster?.vacant.map((seat) => incarnation(seat.id)).join(''),
      roster?.holders.map(ofHolder).join(''),
    ].join('/');
  spelled.set(config, text);
  return text;
}
