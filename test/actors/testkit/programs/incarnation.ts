/** One incarnation of a process in a program: a node of the test kit with its condition. */
import type { GroupRef, View } from '../../../../actors/index.js';
import type { TestNode } from '../../../../actors/testkit/index.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { knownConfig } from '../../../../lib/membership/restart/votes.js';

/** The group of all processes. Its state is the list of the messages' ids. */
export type Log = GroupRef<string, readonly string[], string>;

export interface Incarnation {
  readonly name: string;
  /** For example, `a1` is the first incarnation of a. */
  readonly label: string;
  readonly node: TestNode<Log>;
  /** Its member of the group. A new one after it has left the group and returned. */
  log: Log | undefined;
  phase: 'up' | 'leaving' | 'left' | 'dead';
  /** True while its event loop is paused. */
  isStill: boolean;
  /** The end of its last pause after which others may have gone on without it. */
  stoodStillAt: number;
  /** The end of its last pause after which no death counts at it for a while (D15). */
  dozedAt: number;
  /** The time of its death or leave; infinite until then. */
  endedAt: number;
  /** Number of its messages. */
  count: number;
}

export function createIncarnation(name: string, number: number, node: TestNode<Log>): Incarnation {
  return {
    name,
    label: `${name}${number}`,
    node,
    log: node.actors,
    phase: 'up',
    isStill: false,
    stoodStillAt: -Infinity,
    dozedAt: -Infinity,
    endedAt: Infinity,
    count: 0,
  };
}

/** True if this message is in its state. */
export function hasInState({ node }: Incarnation, id: string): boolean {
  const member = hostOf(node.system).members.get('log');
  return member?.phase.replica === 'usable' && (member.replica.state as readonly string[]).includes(id);
}

/** True if all multicasts of its node are stable. */
export function isAllStable({ node }: Incarnation): boolean {
  const multicasts = hostOf(node.system).members.get('log')?.multicasts;
  return multicasts !== undefined && multicasts.stable === multicasts.last;
}

/** True if it is in a view of the group, with or without a state. */
export function isInView({ node }: Incarnation): boolean {
  return hostOf(node.system).members.get('log')?.stream.view !== undefined;
}

/** True if the group has gone on to this view without it, and it still shows the view from before its exclusion. */
export function isLeftBehind({ node }: Incarnation, view: View | undefined): boolean {
  const own = hostOf(node.system).members.get('log')?.stream.view;
  if (!own || !view) return false;
  return Number(own.id) < Number(view.id) && view.members.every(({ id }) => id !== node.id);
}

export function isInDomain({ node }: Incarnation): boolean {
  return hostOf(node.system).incarnation.domain !== undefined;
}

/** True if the two know different domains. No state goes from one history to another. */
export function areApart(...both: readonly [Incarnation, Incarnation]): boolean {
  const cores = both.flatMap(({ node }) => hostOf(node.system).incarnation.core ?? []);
  return new Set(cores.flatMap(({ membership }) => knownConfig(membership)?.id ?? [])).size > 1;
}

/** True if it has bootstrapped a domain or asked to be let in. */
export function hasOffered(incarnation: Incarnation): boolean {
  return (
    isInDomain(incarnation) ||
    Number.isFinite(hostOf(incarnation.node.system).incarnation.core?.membership.detector.offeredAt)
  );
}
