/** Shows `explain`, the metrics and operators the messages that a layer keeps in a shard. */
import { encodeValue } from '../../codec/values.js';
import { outside } from '../../host/nact/nact-internals.js';
import type { LayerBacklog } from '../../host/shard-route.js';
import { flush } from '../../api/members.js';
import { ask } from '../../messages/asking.js';
import { keyedRef } from '../../messages/references.js';
import type { LayerMonitor } from '../layer.js';
import type { ShardState } from '../shard/state.js';
import type { LocalShard, Sharding } from './sharding.js';

/** Adding up takes time. So totals may be a second old for each so many messages in all shards. */
const messagesPerSecond = 100_000;

const known = new WeakMap<object, { readonly until: number; readonly totals: ReturnType<LayerMonitor['totals']> }>();

/** See `ShardRoute.backlog`. */
export function backlogOf(
  { host, settings }: Sharding,
  { member, number, group }: LocalShard,
): LayerBacklog | undefined {
  const monitor = settings.layer?.monitor;
  const shared = (member?.membership.state as ShardState | undefined)?.shared;
  if (!monitor || !member || shared === undefined) return undefined;
  return {
    pending() {
      const [last, now] = [known.get(member), host.runtime.now()];
      const totals = last && now < last.until ? last.totals : monitor.totals(shared);
      const { timers, inbox, failed, nextAt } = totals;
      const seconds = Math.floor((settings.shards * (timers.count + inbox.count + failed.count)) / messagesPerSecond);
      if (totals !== last?.totals) known.set(member, { totals, until: now + 1000 * seconds });
      return {
        ...(timers.count > 0 && { timers: { ...timers, nextIn: Math.round(nextAt - host.runtime.wall()) } }),
        ...(inbox.count > 0 && { inbox }),
        ...(failed.count > 0 && { failed: { ...failed, dropped: 0 } }),
      };
    },
    failed: () =>
      monitor.list(shared, 'failed').map(({ id, key, name, at, why = '', message }) => ({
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
      })),
  };
}
