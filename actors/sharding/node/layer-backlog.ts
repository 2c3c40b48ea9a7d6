/** Shows `explain`, the metrics and operators the messages that a layer keeps in a group of shards. */
import { encodeValue } from '../../storage/codec/values.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import type { FailedEntry, LayerBacklog } from '../../groups/host/node-parts/shard-route.js';
import { flush } from '../../groups/api/members.js';
import { ask } from '../../groups/messages/asking.js';
import { keyedRef } from '../../groups/messages/references.js';
import type { KeptMessage, LayerMonitor } from '../layer.js';
import { partsOf, type ShardState } from '../shard/state.js';
import { failedIn } from '../shard/store.js';
import type { LocalShard } from './local-shard.js';
import type { Sharding } from './sharding.js';
import type { LocalMember } from '../../groups/host/local-member.js';

/** Totals are costly to compute. So they are cached, one second for each so many messages in all shards. */
const messagesPerSecond = 100_000;

type Totals = ReturnType<LayerMonitor['totals']>;

/** The last totals of one member's shards, and the time at which they expire. */
class TotalsCache {
  last: { readonly totals: Totals; readonly until: number } | undefined;
}

/** The timers, waiting and failed messages in this node's replica of a group. Undefined without a layer or a replica. */
export function backlogOf({ host, settings, shards }: Sharding, head: LocalShard): LayerBacklog | undefined {
  const { member } = head;
  const monitor = settings.layer?.monitor;
  const state = member?.replica.state as ShardState | undefined;
  if (!monitor || !member || state?.shared === undefined) return undefined;
  const parts = partsOf(state);
  const failureAt = (offset: number, kept: KeptMessage): FailedEntry =>
    failureOf(member, monitor, shards[head.number + offset] as LocalShard, kept);
  return {
    pending() {
      const cache = member.extensions.get(TotalsCache);
      const { last } = cache;
      const now = host.runtime.now();
      const totals =
        last && now < last.until ? last.totals : parts.map(({ shared }) => monitor.totals(shared)).reduce(sumOf);
      const { timers, inbox, failed, nextAt } = totals;
      const inAll = (settings.shards / parts.length) * (timers.count + inbox.count + failed.count);
      if (totals !== last?.totals) cache.last = { totals, until: now + 1000 * Math.floor(inAll / messagesPerSecond) };
      return {
        ...(timers.count > 0 && { timers: { ...timers, nextIn: Math.round(nextAt - host.runtime.wall()) } }),
        ...(inbox.count > 0 && { inbox }),
        ...(failed.count > 0 && { failed: { ...failed, dropped: 0 } }),
      };
    },
    retries: () => parts.flatMap(({ shared }) => monitor.retries?.(shared) ?? []),
    failedCount: () => parts.reduce((sum, { shared }) => sum + monitor.totals(shared).failed.count, 0),
    async *failed(offset) {
      let toSkip = offset;
      for (const [at, part] of parts.entries()) {
        const { count } = monitor.totals(part.shared).failed;
        if (toSkip >= count) toSkip -= count;
        else for await (const kept of failedIn(settings, part)) if (toSkip-- <= 0) yield failureAt(at, kept);
      }
    },
    async failure(id) {
      const [shard = NaN, number = NaN] = id.split('-').map(Number);
      const part = parts[shard - head.number];
      if (!part || id !== `${shard}-${number}`) return undefined;
      for await (const kept of failedIn(settings, part, number))
        if (kept.id === number) return failureAt(shard - head.number, kept);
      return undefined;
    },
  };
}

function sumOf(one: Totals, other: Totals): Totals {
  const add = (box: 'timers' | 'inbox' | 'failed'): Totals['timers'] => ({
    count: one[box].count + other[box].count,
    bytes: one[box].bytes + other[box].bytes,
  });
  return {
    timers: add('timers'),
    inbox: add('inbox'),
    failed: add('failed'),
    nextAt: Math.min(one.nextAt, other.nextAt),
  };
}

function failureOf(
  member: LocalMember,
  monitor: LayerMonitor,
  { number, group }: LocalShard,
  kept: KeptMessage,
): FailedEntry {
  const { host } = member;
  const { id, key, name, at, why = '', message } = kept;
  return {
    id: `${number}-${id}`,
    row: () => ({
      time: at,
      why: name ? `timer '${name}': ${why}` : why,
      wasAsked: false,
      message: encodeValue([key, message()], host.refs),
    }),
    async settle(step) {
      const ref = keyedRef(host, group, key);
      const word =
        step === 'afresh' ? (monitor.afresh?.(id) ?? monitor.settling(id, 'retry')) : monitor.settling(id, step);
      const [reply] = await ask(outside(ref), word, { replies: 'one' });
      if (member.isDurable) await flush(outside(member.ref));
      return reply?.value === true ? 'done' : 'unknown';
    },
  };
}
