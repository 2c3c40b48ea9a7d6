/**
 * Counts the messages of each key at the oldest holder of its shard, and reports the busiest keys to the placement.
 * Without messages it runs no timer and sends nothing.
 */
import { outside } from '../../groups/host/nact/nact-internals.js';
import { multicast } from '../../groups/api/members.js';
import type { Context } from '../../groups/types/context.js';
import { busyKeysMax, isNews } from '../placement/busy-keys.js';
import type { PlacementMessage } from '../placement/state.js';
import { KeyCounts } from '../shard/key-counts.js';
import { currentPlacement, knownPlacement, labelOf, shardFor, type Sharding } from './sharding.js';

/** A count lasts this long, plus a random jitter of up to `millisPerHost` for each host, which spreads the reports out. */
const countMillis = 5000;
const millisPerHost = 30;
/** A key with fewer messages a second is not busy. */
const rateMin = 1;

/** The counts of one node. */
export class KeyMeter {
  #counts = new KeyCounts();
  #isCounting = false;

  constructor(private readonly sharding: Sharding) {}

  /** Call it for each message of a keyed actor. */
  count(key: string, ctx: Pick<Context, 'view' | 'recovering'>): void {
    if (!this.#counts.isDue() || ctx.recovering || ctx.view.rank !== 0) return;
    this.#counts.add(key);
    if (!this.#isCounting) this.#begin();
  }

  #begin(): void {
    const { sharding } = this;
    const { runtime } = sharding.host;
    const millis = countMillis + runtime.random(1 + spreadMillis(sharding));
    const since = runtime.now();
    this.#isCounting = true;
    runtime.after(millis, () => this.#end(Math.max(millis, runtime.now() - since)), 'user');
  }

  #end(millis: number): void {
    const { sharding } = this;
    const rates = this.#counts
      .busiest()
      .slice(0, busyKeysMax)
      .map(([key, messages]) => [key, Math.round((messages * 1000) / millis)] as const)
      .filter(([, rate]) => rate >= rateMin);
    this.#counts = new KeyCounts();
    this.#isCounting = false;
    const state = knownPlacement(sharding);
    if (sharding.end || !state || !isNews(state, sharding.host.incarnation.id, rates[0]?.[1] ?? 0)) return;
    // the next count takes these keys out of the list, if they have calmed down
    this.#begin();
    const keys = rates.map(([key, rate]) => ({
      label: labelOf(sharding, key),
      shard: shardFor(sharding, key).number,
      rate,
    }));
    tellPlacement(sharding, { kind: 'busy', keys });
  }
}

/** The time that a host adds between its reports. It grows with the number of hosts, since each report is a multicast. */
export function spreadMillis(sharding: Sharding): number {
  return millisPerHost * (knownPlacement(sharding)?.hosts.size ?? 0);
}

/** Sends a diagnostic report to the placement, at best effort. */
export function tellPlacement(sharding: Sharding, report: PlacementMessage): void {
  const { ref, stream, log } = sharding.placement;
  try {
    if (currentPlacement(sharding) && stream.status === 'active') multicast(outside<PlacementMessage>(ref), report);
  } catch (error) {
    log.debug(`busy or slow keys are not reported: ${String(error)}`);
  }
}
