/**
 * Steps that a program must not take because a domain then waits by design (docs/reference/guarantees.md, "When a majority waits").
 * It must not lose its quorum at once. Where the system reports deaths, the only remaining processes must not pause
 * around a death. With `voters` every step is allowed: the domain has to go on once its machines are back.
 */
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { isQuorumOf } from '../../../verification/simulation/chains.js';
import type { Incarnation } from './incarnation.js';
import type { Program } from './program.js';

/**
 * A process can confirm a death if it was awake for one and a half timeouts of a second before. The question comes
 * within one timeout.
 */
const awakeMillis = 2500;
/** A process that died this recently may still be admitted. */
const joiningMillis = 1500;

/** True if the others can go on without this process, whatever is being decided. */
export function mayDie(
  victim: Incarnation,
  incarnations: readonly Incarnation[],
  { quorum, voters }: Program,
  now: number,
): boolean {
  if (voters !== undefined) return true;
  const rest = incarnations.filter(
    (incarnation) => incarnation !== victim && (incarnation.phase === 'up' || incarnation.phase === 'leaving'),
  );
  const staying = rest.filter(({ phase }) => phase === 'up');
  const configs = [victim, ...rest].flatMap(({ node }) => hostOf(node.system).incarnation.domain ?? []);
  return configs.every(({ nodes }) => {
    const members = nodes.map(({ id }): string => id);
    const left = staying.filter(({ node }) => members.includes(node.id));
    if (left.length === 0 || keepsQuorum(members, rest, staying, joinersOf(members, incarnations, now))) return true;
    return (
      quorum === 'verified-deaths' &&
      left.every((incarnation) => !incarnation.isStill && now - incarnation.dozedAt > awakeMillis)
    );
  });
}

/** True if the others form a quorum after this process has left, even without any that have just died. */
export function mayLeave(
  leaver: Incarnation,
  incarnations: readonly Incarnation[],
  { quorum, voters }: Program,
): boolean {
  if (voters !== undefined) return true;
  const staying = incarnations.filter((incarnation) => incarnation !== leaver && incarnation.phase === 'up');
  const nodes = hostOf(leaver.node.system).incarnation.domain?.nodes ?? [];
  const gone = new Set(incarnations.filter(({ phase }) => phase === 'leaving').map(({ node }) => node.id));
  const next = nodes.map(({ id }): string => id).filter((id) => id !== leaver.node.id && !gone.has(id));
  return quorum === 'verified-deaths' || next.length === 0 || isQuorumOf({ m: next }, idsOf(staying));
}

/**
 * True if the rest is a quorum of the present state, of the state without the leaving processes and, unless only
 * newcomers have died, of the state with all joining ones.
 */
function keepsQuorum(
  members: readonly string[],
  rest: readonly Incarnation[],
  staying: readonly Incarnation[],
  joiners: readonly string[],
): boolean {
  const there = idsOf(rest);
  const left = idsOf(staying);
  const leaving = new Set([...there].filter((id) => !left.has(id)));
  const next = members.filter((id) => !leaving.has(id));
  if (!isQuorumOf({ m: members }, there) || !isQuorumOf({ m: next }, left)) return false;
  return members.every((id) => there.has(id)) || isQuorumOf({ m: [...next, ...joiners] }, left);
}

function joinersOf(members: readonly string[], incarnations: readonly Incarnation[], now: number): readonly string[] {
  const joining = incarnations.filter(
    ({ phase, endedAt }) => phase === 'up' || (endedAt <= now && now - endedAt < joiningMillis),
  );
  return [...idsOf(joining)].filter((id) => !members.includes(id));
}

function idsOf(incarnations: readonly Incarnation[]): ReadonlySet<string> {
  return new Set(incarnations.map(({ node }) => node.id));
}

/** True if there was no recent death that this process may have to confirm. */
export function mayStandStill(lastDeathAt: number, { quorum }: Program, now: number): boolean {
  return quorum === 'majority' || now - lastDeathAt > awakeMillis;
}
