/**
 * The reconciliation loop: makes this node do what the placement says, and reports what the node has. Each *round*
 * compares the two anew, so no event can be missed.
 *
 * Invariant: the node acts only on a placement that contains all its reports. Otherwise it could leave a shard of which
 * it is about to count as a holder.
 */
import { type Host, tell } from '../../groups/host/host.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { eventsOf } from '../../groups/host/member-parts/observables.js';
import type { Timer } from '../../groups/host/runtime/runtime.js';
import { storedShard } from '../../../lib/membership/shards.js';
import { rangesOf } from '../../../lib/shard-names.js';
import { nameClash } from '../../groups/host/node-parts/shard-route.js';
import { beginLeave } from '../../groups/member/lifecycle/lifecycle.js';
import { multicast } from '../../groups/api/members.js';
import { followHosts, keptOnDisk } from './keeping.js';
import { storedGroups } from '../../groups/admin/deleting.js';
import { GroupRefused, NotAMember } from '../../groups/errors/errors.js';
import { isLost, type PlacementState, type Report } from '../placement/state.js';
import { slotFor } from './hurrying.js';
import { ShardLogs } from './logs.js';
import { follow } from './members.js';
import { reportOf } from './reporting.js';
import type { LocalShard } from './local-shard.js';
import { currentPlacement, historyOf, isOnDisk, type Sharding } from './sharding.js';
import { lackOf } from '../../groups/host/callbacks/versioning.js';
import { Splits } from './splits.js';
import { otherKind } from '../shard/kinds.js';
import { tellRefusal } from '../../groups/member/durable/idle-logs.js';
import { sightingsOf } from '../placement/closing.js';

/** Calls to a lost shard wait this long before they fail: a node may be just about to report it. In milliseconds. */
const graceMillis = 2000;
/** The same for a shard on disk, whose machines may come up one by one. It ends before a call's own timeout. */
const restartGraceMillis = 20_000;
/** The pause after a report has failed, in milliseconds. */
const retryMillis = 100;

/** The rounds of one node. */
export class Reconciler {
  readonly #logs: ShardLogs;
  readonly #splits: Splits;
  #isDue = false;
  #isReporting = false;
  #hosts = 0;
  /** The shards in `Sharding.heads`. */
  readonly #heads = new Set<LocalShard>();
  #alarm: { readonly at: number; readonly timer: Timer } | undefined;

  constructor(private readonly sharding: Sharding) {
    this.#logs = new ShardLogs(sharding);
    this.#splits = new Splits(sharding);
    const { placement } = sharding;
    const { stream, group } = placement;
    eventsOf<Partial<Report> | undefined>(stream).subscribe({
      next: (event) => {
        const small = event.kind === 'delivery' ? event.message?.small : undefined;
        if (Array.isArray(small))
          for (const shard of sharding.shards) if (small.includes(shard.number)) shard.earlyJoin.begin();
        this.wake();
      },
      complete: () =>
        this.#end(placement.phase.kind === 'gone' ? placement.phase.error : new NotAMember(group, stream.why)),
    });
  }

  /** Schedules a round, at once or after so many milliseconds. It never runs inside this call. */
  wake(millis = 0): void {
    const { runtime } = this.sharding.host;
    if (this.sharding.end || millis === Infinity) return;
    if (millis === 0) {
      if (!this.#isDue) runtime.scheduler.defer(() => this.#round());
      this.#isDue = true;
      return;
    }
    const at = runtime.now() + millis;
    if (this.#alarm && this.#alarm.at <= at) return;
    runtime.cancel(this.#alarm?.timer);
    const ring = (): void => {
      this.#alarm = undefined;
      this.wake();
    };
    this.#alarm = { at, timer: runtime.after(millis, ring, 'background') };
  }

  #round(): void {
    const { sharding } = this;
    this.#isDue = false;
    const state = currentPlacement(sharding);
    if (sharding.end) return;
    if (state && sharding.host.life.phase === 'running') {
      followHosts(sharding, state);
      const why = disagreement(sharding, state);
      if (why !== undefined) return this.#refuse(why);
      sharding.isAccepted = true;
      followTable(sharding, state, this.#heads);
      // a new host may bring the disk with a lost shard, so the grace period begins again
      if (state.hosts.size > this.#hosts)
        for (const shard of sharding.heads) shard.availability.restartGrace(sharding.host.runtime.now());
      this.#hosts = state.hosts.size;
      // until a host has reported, the groups are unknown, so each shard is checked
      for (const shard of state.terms ? sharding.heads : sharding.shards) watchLoss(sharding, shard, state);
      if (sharding.settings.isHost && !this.#isReporting) this.#act(state);
    }
    sharding.rounds.next();
  }

  #act(state: PlacementState): void {
    const { sharding } = this;
    if (state.terms) for (const shard of sharding.heads) follow(sharding, shard, slotFor(sharding, state, shard));
    if (state.terms) for (const shard of sharding.heads) this.#splits.advance(state, shard);
    this.#logs.review(state);
    const report = this.#logs.found && reportOf(sharding, state, this.#logs.found);
    if (report) void this.#send({ ...report, ...(state.clearings && { clearings: state.clearings }) });
  }

  async #send(report: Report): Promise<void> {
    let pause = 0;
    this.#isReporting = true;
    try {
      await multicast(outside<Report>(this.sharding.placement.ref), report, { uniform: true }).delivered;
    } catch {
      // the next round finds out what has arrived
      pause = retryMillis;
    }
    this.#isReporting = false;
    this.wake(pause);
  }

  /** Called when other hosts run a version that this program lacks. The node stops taking part, unless it holds shards. */
  lacks(version: number): void {
    const { host, settings, shards, end } = this.sharding;
    const own = settings.versions.map((each) => each.version);
    // a switch of versions does not wait for scripts, whose arguments may not suit the new code
    const isOutdatedScript = host.options.isScript && version > Math.max(...own);
    if (!(settings.isHost || isOutdatedScript) || end || shards.some(historyOf)) return;
    // calls get this error for the rest of the process's life, even after its cause is gone
    const forGood = isOutdatedScript
      ? 'Run this script from the release that the servers have'
      : 'That was so when this process came, and it does not try again: restart it once that is mended';
    this.#refuse(`${lackOf(version, own, settings.layer?.earlierVersions?.remedy)}. ${forGood}`);
  }

  #refuse(why: string): void {
    const { host, placement, settings, shards } = this.sharding;
    const error = new GroupRefused(placement.group, why);
    placement.log.error(error.message);
    host.members.incidents.noteRefusal(placement.group, error.message);
    if (settings.isHost) tellRefusal(host, settings.name, why);
    this.#end(error);
    for (const shard of shards) {
      shard.availability.becomeRefused();
      tell(host, { kind: 'abandon', group: shard.group, why });
    }
    beginLeave(placement, why);
  }

  #end(error: Error): void {
    const { sharding } = this;
    if (sharding.end) return;
    sharding.end = error;
    sharding.host.runtime.cancel(this.#alarm?.timer);
    for (const shard of sharding.shards) {
      if (error instanceof GroupRefused) shard.availability.becomeRefused();
      else shard.availability.becomeAvailable();
      if (shard.member) beginLeave(shard.member);
    }
    sharding.rounds.complete();
  }
}

/** Caches which group holds each shard, since calls ask for that too often to search the placement. */
function followTable(sharding: Sharding, { slots }: PlacementState, heads: Set<LocalShard>): void {
  const { shards } = sharding;
  sharding.knowsTable = slots.length > 0;
  for (const shard of shards) {
    const { number } = shard;
    shard.moveUnder(slots[number]?.phase === 'inside' ? (shards[number - 1] as LocalShard).head : shard);
    if (shard.head === shard && sharding.knowsTable) heads.add(shard);
  }
  if (heads.size > sharding.heads.length) sharding.heads = shards.filter((shard) => heads.has(shard));
}

/** True for a running durable group that only has the name of a shard. Its log would otherwise pass for that shard's. */
function isOrdinaryGroup({ incarnation, domain }: Host, group: string): boolean {
  const entries = incarnation.core?.membership.ledger.groupRecords;
  return domain.value?.groups.has(group) === true && entries !== undefined && !storedShard(entries, group);
}

/**
 * Why this node's settings conflict with those of the other hosts; undefined if they fit. Before any host has reported,
 * the names of running and stored groups may already show another number of shards.
 */
function disagreement(sharding: Sharding, state: PlacementState): string | undefined {
  const { host, settings } = sharding;
  const { terms, hosts } = state;
  const { name, shards, isDurable, isHost } = settings;
  if (hosts.has(host.incarnation.id)) return undefined;
  const ofActors = (groups: Iterable<string>) => (terms ? [] : rangesOf(groups).filter((range) => range.name === name));
  const stored = ofActors(storedGroups(host));
  const others = [terms, ...stored, ...ofActors(host.domain.value?.groups.keys() ?? [])];
  const other = others.find((each) => each && each.shards !== shards);
  const sign = other ?? stored[0];
  const orElse = sign && 'shard' in sign ? `. Or ${nameClash(sign.group)}` : '';
  if (other)
    return `it has ${other.shards} shards, and this process says ${shards}; their number never changes, so say shards: ${other.shards}${orElse}`;
  const impostor = stored.find(({ group }) => isOrdinaryGroup(host, group));
  if (impostor) return nameClash(impostor.group);
  const hasLayer = settings.layer !== undefined;
  if (isHost && hosts.size > 0 && terms?.hasLayer === !hasLayer) return otherKind(hasLayer);
  if (!isHost || (keptOnDisk(sharding, state) ?? isDurable) === isDurable) return undefined;
  if (isDurable)
    return `its shards are in memory; say durable: false here, or give all processes a directory and take another name${orElse}`;
  if (host.options.directory === undefined)
    return `its shards are on disk, so give this process a directory. A process that only calls them says replica: false, and a script says script: true${orElse}`;
  return `its shards are on disk; leave out durable: false and waitForHolders, or take another name${orElse}`;
}

/** Makes calls fail when a shard has been lost for a grace period, and work again when it is back. */
function watchLoss(sharding: Sharding, shard: LocalShard, state: PlacementState): void {
  const { host } = sharding;
  const slot = state.slots[shard.number];
  const sightings = sightingsOf(state, slot);
  const hasMisfit = sightings.some(({ isMisfit }) => isMisfit);
  if (slot ? !isLost(slot) : !hasMisfit) return shard.availability.becomeAvailable();
  // if the placement has never seen a holder, it was restarted, and the holders may still be starting
  const isCertain = hasMisfit || (slot?.last.length !== 0 && !isOnDisk(sharding));
  const grace = isCertain ? graceMillis : restartGraceMillis;
  const left = shard.availability.suspect(host.runtime.now()) + grace - host.runtime.now();
  if (left > 0) return sharding.wake(left);
  const absence = sightings.length > 0 ? 'closed' : 'lost';
  if (!shard.availability.becomeUnavailable(absence)) return;
  const why = host.shards.routes.get(shard.group)?.failure(false)?.message ?? '';
  host.notes.note('error', `${absence} shard ${sharding.settings.name}`, why, { group: shard.group });
  tell(host, { kind: 'abandon', group: shard.group, why });
}
