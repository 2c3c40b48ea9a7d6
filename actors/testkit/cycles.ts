/**
 * Recognizes sends that cause further sends without an end, so that a wait for convergence does not last for ever.
 *
 * It counts *rounds*. A round ends when the targets have confirmed all sends that were unconfirmed at its beginning. A
 * backlog of any size is one round, and so is a target that confirms nothing.
 */
import type { Host } from '../groups/host/host.js';
import type { LocalMember } from '../groups/host/local-member.js';
import { absenceOf } from '../groups/member/composing/obstacles.js';
import { membersByGroup, missingNode, unrestOf } from './convergence.js';

/** Sends that go on for more rounds count as endless. */
const roundsMax = 100;

/** Follows the sends during one wait for convergence. */
export class CycleWatch {
  #rounds = 0;
  /** For each outbox of this round: true while it still has some of the round's sends. */
  #open: (() => boolean)[] = [];
  readonly #rested = new Set<string>();

  /** `atRest` is called once for each group, after the sends have proved endless. */
  constructor(private readonly atRest?: (group: string, members: LocalMember[]) => void) {}

  /** True if the sends count as endless. */
  get isEndless(): boolean {
    return this.#rounds > roundsMax;
  }

  /** Call it after each event. True if the sends are endless, and each group has been at rest since that is known. */
  hasEachRested(hosts: readonly Host[]): boolean {
    if (!this.#open.some((isOpen) => isOpen())) {
      this.#open = hosts.flatMap(({ members }) => [...members.values()].filter(hasOutboxes).flatMap(outboxesOf));
      if (this.#open.length > 0) this.#rounds += 1;
    }
    if (!this.isEndless || hosts.some((host) => missingNode(host, hosts) !== undefined)) return false;
    const groups = [...membersByGroup(hosts)];
    for (const [group, members] of groups) {
      if (this.#rested.has(group) || members.some((member) => unrestOf(member, hosts) !== undefined)) continue;
      if (new Set(members.map(({ replica }) => replica.position)).size > 1) continue;
      this.#rested.add(group);
      this.atRest?.(group, members);
    }
    return groups.every(([group]) => this.#rested.has(group));
  }
}

const hasOutboxes = ({ replica }: LocalMember): boolean => Boolean(replica.systemState?.outboxes.size);

function outboxesOf(member: LocalMember): (() => boolean)[] {
  const { replica, host } = member;
  return [...(replica.systemState?.outboxes ?? [])].flatMap(([target, logs]) =>
    logs
      .map((log) => {
        const { last } = log;
        const isStaying = (): boolean => member.replica === replica && host.life.phase === 'running';
        return () => log.confirmed < last && isStaying() && absenceOf(member, target) === undefined;
      })
      .filter((isOpen) => isOpen()),
  );
}
