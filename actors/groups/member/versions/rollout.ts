/**
 * Rolling upgrades: decides when a group switches to a newer version (rule U2). The members announce which versions
 * they can run, and the oldest multicasts the switch once all can follow. For sharded actors the hosts announce in the
 * *placement*, the group that assigns the shards, so that no shard switches while some host could not take it.
 *
 * Announcements are no part of the replicated state: each member repeats its own for a joiner.
 */
import type { Delivery, MemberInfo, ViewInfo } from '../../../../lib/events.js';
import { nameOf } from '../../../../lib/ids.js';
import { isGone, isSending, isSettled } from '../../../../lib/member-phase.js';
import { encode } from '../../../storage/codec/encoder.js';
import { kindSwitch, kindVersions } from '../../../storage/codec/internal.js';
import { type Announcement, announcementIn } from '../../../storage/codec/version-marks.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import type { Versions } from '../../types/versions.js';
import { GroupFull } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { sendInternal } from '../../messages/sending.js';
import { absencesOf, scriptsIn } from './absences.js';
import { rehearse, runnable } from './switching.js';

/** The interval at which a member checks whether the rollout can advance, in milliseconds. */
const pollMillis = 250;
/**
 * A *standstill*, in which a process cannot serve until a blocked switch, is reported only after so many milliseconds.
 * Every joiner blocks the switch briefly, until it has announced its versions.
 */
const standstillMillis = 2000;

/** The implied announcement of a program without versions, which sends none. */
const silence: Announcement = { runs: [0], uses: [], logs: [] };

/** What a rollout is about. */
export interface Subject extends Pick<Announcement, 'runs' | 'waitsForWord'> {
  /** The members at this process whose version the rollout decides. */
  members(): readonly LocalMember[];
  /**
   * True for a process that may host such a member. Any other process is only a caller. A caller that is not a script
   * still blocks a switch, until the first replica has switched.
   */
  counts(node: string): boolean;
  /** True while some state has no replica that could tell its version. */
  isIncomplete?(): boolean;
  /** Called if an older process uses a version that this one lacks. */
  lacks?(version: number): void;
  /**
   * True if the members store states of earlier versions without having their code. They serve nothing until the
   * switch.
   */
  readonly holdsEarlier?: boolean;
  /** Called when {@link Rollout.standstillAt} may have changed. */
  onStandstill?(): void;
}

/** The rollout of a member. A member without a version gets one at the first announcement of another. */
export function rolloutOf(member: LocalMember, waitsForWord = false): Rollout {
  const subject = { runs: runnable(member), waitsForWord, members: () => [member], counts: () => true };
  return member.extensions.get(Rollout, () => new Rollout(member, subject));
}

/** Call it after each view. A shard's group takes no part: its placement does. */
export function followView(member: LocalMember): void {
  const { host, group, replica, settings } = member;
  member.extensions.find(Rollout)?.poll();
  if (replica.viewInfo && settings.kind === 'replicated' && !host.shards.routes.has(group))
    absencesOf(member).enter(replica.viewInfo, host.domain.value, host.runtime.now());
}

/**
 * One process's part in the changes of versions. Kept in the `extensions` of the member in whose group the processes
 * announce.
 */
export class Rollout {
  readonly #heard = new Map<string, Announcement & Pick<MemberInfo, 'joined'>>();
  /** The switch that each replica has sent last, and the time of its rehearsal (a dry run of `upgrade`). */
  readonly #sent = new WeakMap<ViewInfo, string>();
  #view: ViewInfo | undefined;
  /** Since when a switch is blocked without which this process cannot serve, and the message that says so. */
  #blockedAt: number | undefined;
  #standstill: string | undefined;
  #said = '';
  #told = 0;
  #isPolling = false;

  constructor(
    private readonly member: LocalMember,
    private readonly subject: Subject,
  ) {}

  /** Takes an announcement. Throws `NotDecodable`. */
  hear({ from, payload, view, fromRank }: Delivery): void {
    const said = announcementIn(payload);
    if (said.standstill !== this.standstillAt(from.id)) this.subject.onStandstill?.();
    this.#heard.set(from.id, { ...said, joined: from.joined });
    const lacking = said.uses.find((version) => this.#cannotShare(version, said));
    if (lacking !== undefined && (fromRank < view.rank || this.member.host.options.isScript))
      this.subject.lacks?.(lacking);
    this.poll();
  }

  /** True if this process cannot run alongside another that uses this version. */
  #cannotShare(version: number, other: Announcement): boolean {
    const { runs, holdsEarlier } = this.subject;
    if (runs.includes(version)) return false;
    if (!holdsEarlier || version > Math.max(...runs)) return true;
    const maySwitch = !other.waitsForWord && other.runs.some((each) => each > version && runs.includes(each));
    return other.runs.includes(version) && !maySwitch;
  }

  /** Why a process serves nothing, if it lacks the code for its states and no switch is in sight. */
  standstillAt(node: string): string | undefined {
    const why = this.#heard.get(node)?.standstill;
    return typeof why === 'string' ? why : undefined;
  }

  /** Does what is due. Call it after each view, and when the replicas have changed. */
  poll(): void {
    const { member, subject } = this;
    const view = member.replica.viewInfo;
    if (!view || isGone(member) || (subject.runs.join() === '0' && this.#heard.size === 0)) return;
    if (view !== this.#view) this.#enter(view);
    if (this.#act() || this.#isPolling) return;
    this.#isPolling = true;
    const again = (): void => {
      this.#isPolling = false;
      this.poll();
    };
    member.host.runtime.after(pollMillis, again, 'background');
  }

  #enter(view: ViewInfo): void {
    const { runtime, domain } = this.member.host;
    absencesOf(this.member).enter(view, domain.value, runtime.now(), this.#heard, Math.max(...this.subject.runs));
    [this.#view, this.#said, this.#told] = [view, '', 0];
    for (const [node, { joined }] of this.#heard)
      if (!view.members.some((each) => each.id === node && each.joined === joined)) this.#heard.delete(node);
  }

  /** True if nothing is left to do. */
  #act(): boolean {
    const target = this.common();
    const settled = this.subject.members().filter(isSettled);
    const obstacle = this.#obstacleTo(target);
    const isAllowed = obstacle === undefined;
    if (this.subject.holdsEarlier) this.#noteStandstill(obstacle);
    // a dry run says little about the state at a much later switch, so it is repeated then
    if (!isAllowed) for (const { replica } of settled) replica.rehearsal = undefined;
    const isRehearsed = isAllowed && !settled.map((each) => rehearse(each, target)).includes(false);
    const own = { ...this.#own(), rehearsed: isRehearsed ? target : 0 };
    const text = JSON.stringify(own);
    if (text !== this.#said && !trySending(this.member, kindVersions, own)) return false;
    this.#said = text;
    for (const each of isRehearsed && this.#all().every(({ rehearsed }) => rehearsed === target) ? settled : []) {
      const { viewInfo, version, rehearsal } = each.replica;
      const attempt = `${target} ${String(rehearsal?.endedAt)}`;
      if (viewInfo?.rank !== 0 || version >= target || this.#sent.get(viewInfo) === attempt) continue;
      if (!viewInfo.members.every(({ id }) => this.#heard.get(id)?.rehearsed === target)) continue;
      if (trySending(each, kindSwitch, [target, viewInfo.id])) this.#sent.set(viewInfo, attempt);
    }
    const hasOnlyNewest = [...own.uses, ...own.logs].every((version) => version === own.runs.at(-1));
    return (isRehearsed || own.runs.length === 1) && hasOnlyNewest;
  }

  #noteStandstill(obstacle: string | undefined): void {
    const { host, log, group } = this.member;
    const now = host.runtime.now();
    const version = obstacle === undefined ? undefined : heldOnly(this.#own());
    this.#blockedAt = version === undefined ? undefined : (this.#blockedAt ?? now);
    const why =
      obstacle === undefined || version === undefined || now < (this.#blockedAt ?? now) + standstillMillis
        ? undefined
        : `${nameOf(host.incarnation.id)} has no code for version ${version}, and ${obstacle}: ` +
          `finish the deploy, or keep the definition of version ${version} as previous`;
    if (why !== undefined && why !== this.#standstill) log.error(`'${group}' takes no calls here: ${why}`);
    this.#standstill = why;
  }

  #own(): Announcement {
    const { runs, waitsForWord = false } = this.subject;
    const settled = this.subject.members().filter(isSettled);
    const durable = this.subject.members().filter(({ isDurable }) => isDurable);
    // until the member's first log is complete, a restart would replay an older one
    const logOf = ({ host, group }: LocalMember) => host.disk?.wals.get(group)?.current?.version ?? runs.slice(0, 1);
    const newer = this.#all(true).find((each) => Math.max(...each.runs) > Math.max(...runs));
    const size = newer && absencesOf(this.member).sizeBefore(newer.id);
    return {
      ...{ runs, waitsForWord, told: this.#told },
      uses: distinct(settled.map(({ replica }) => replica.version)),
      logs: distinct(durable.flatMap(logOf)),
      failure: settled.flatMap(({ replica }) => replica.rehearsal?.failure ?? [])[0],
      ...(this.#standstill && { standstill: this.#standstill }),
      ...(size !== undefined && { size }),
    };
  }

  #all(withCallers = false): (Announcement & Pick<MemberInfo, 'name' | 'id'>)[] {
    const members = this.member.replica.viewInfo?.members ?? [];
    const scripts = scriptsIn(this.member.host.domain.value);
    return members.flatMap(({ id, name }) =>
      (withCallers && !scripts.has(id)) || this.subject.counts(id)
        ? { ...(this.#heard.get(id) ?? silence), id, name }
        : [],
    );
  }

  /** The newest version that all can run, or else the oldest of this process. */
  common(): number {
    const [all, { runs }] = [this.#all(), this.subject];
    return runs.findLast((version) => all.every((each) => each.runs.includes(version))) ?? runs[0] ?? 0;
  }

  /** The version with which a new shard begins: that of the others, so that a rollback stays possible. */
  first(): number {
    const used = this.#all().flatMap(({ uses }) => uses);
    return this.subject.runs.findLast((version) => used.includes(version)) ?? this.common();
  }

  /** The newest version that any process has. */
  newest(): number {
    return Math.max(0, ...this.#all().flatMap(({ runs }) => runs));
  }

  /** The newest version that this process has. */
  ownNewest(): number {
    return Math.max(...this.subject.runs);
  }

  /** True if every process that may hold up a switch has announced its versions. */
  hasHeardAll(): boolean {
    const all = this.#all(true);
    return all.length > 0 && all.every(({ id }) => this.#heard.has(id));
  }

  /** Why not even an operator's command can switch to this version; undefined if it can. */
  refusalOf(version: number): string | undefined {
    return this.#lackOf(version) ?? this.#all().find(({ failure }) => typeof failure === 'string')?.failure;
  }

  #lackOf(version: number): string | undefined {
    const isBegun = this.#all().some(({ uses }) => uses.includes(version));
    const lacking = this.#all(!isBegun).flatMap(({ name, runs }) => (runs.includes(version) ? [] : name));
    return lacking.length > 0
      ? `the switch to version ${version} waits for that version at ${lacking.join(', ')}`
      : undefined;
  }

  #obstacleTo(version: number): string | undefined {
    const [all, lack] = [this.#all(), this.#lackOf(version)];
    const what = `the switch to version ${version} waits for`;
    if (lack !== undefined) return lack;
    if ([...this.#heard.values()].some(({ told, uses }) => told === version || uses.includes(version)))
      return undefined;
    if (all.some(({ waitsForWord }) => waitsForWord)) return `${what} nact-groups versions switch ${this.member.group}`;
    // a process cannot serve until the switch, so the switch does not wait for absent ones
    if (all.some((each) => heldOnly(each) !== undefined)) return undefined;
    const { runtime, domain } = this.member.host;
    return runtime.now() < absencesOf(this.member).dueAt(domain.value)
      ? `${what} processes that may return`
      : undefined;
  }

  /** Allows the switch to this version at once. With 0 it takes that back. */
  allow(version: number): void {
    this.#told = version;
    this.poll();
  }

  /** Where the rollout stands. */
  describe(): Versions {
    const [all, newest] = [this.#all(), this.newest()];
    const isKnown = all.every(({ id }) => this.#heard.has(id)) && !this.subject.isIncomplete?.();
    const used = distinct([...all.flatMap(({ uses }) => uses), ...this.#own().uses]);
    const current = newest === 0 && this.subject.runs.join() === '0' ? 0 : (used[0] ?? null);
    const needed = isKnown ? Math.min(current ?? 0, ...all.flatMap(({ logs }) => logs)) : 0;
    const waiting = (current ?? newest) < newest && (this.refusalOf(newest) ?? this.#obstacleTo(newest));
    return {
      current,
      nodes: Object.fromEntries(all.map(({ name, runs }) => [name, runs])),
      unneeded: distinct(all.flatMap(({ runs }) => runs)).filter((version) => version < needed),
      ...(waiting && { waiting }),
    };
  }
}

/** A version whose states a process keeps, although it cannot run it. */
function heldOnly({ uses, runs }: Announcement): number | undefined {
  return uses.find((version) => !runs.includes(version));
}

function distinct(versions: readonly number[]): number[] {
  return [...new Set(versions)].sort((a, b) => a - b);
}

function trySending(member: LocalMember, kind: number, body: unknown): boolean {
  if (!isSettled(member) || !isSending(member)) return false;
  try {
    sendInternal(member, kind, encode(body, noRefs), true);
    return true;
  } catch (error) {
    if (error instanceof GroupFull) return false;
    throw error;
  }
}
