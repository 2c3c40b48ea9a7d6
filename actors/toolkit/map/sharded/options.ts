/** Checks the options of a sharded map, and makes the props of its keyed actors. */
import { inspect } from 'node:util';
import { InvalidOption } from '../../../index.js';
import type { ShardedProps } from '../../../sharding/index.js';
import { checkChoice, checkFunction, checkName, invalid } from '../../../common/checks.js';
import type { ShardOptions, SharedMapOptions } from '../types.js';
import type { ShardEntry } from './entry.js';

/** The names in {@link ShardOptions}. */
export const shardNames = ['shards', 'replicas', 'spreadBy', 'waitForHolders', 'label'] as const;

/** The props of a map's keyed actors. */
export type EntryProps = ShardedProps<ShardEntry | undefined> & { readonly shards: number };

const noLimit = 'no shard knows how much the others hold; bound the map with a ttl';
const noMerge = "a shard goes on only at the domain's majority; keep such entries in a map without shards";
/** The options of maps without shards, and why a sharded map cannot keep what they promise. */
export const refusals = {
  initial: 'no shard knows whether it has had them; write each with replace(key, value, 0)',
  maxEntries: noLimit,
  maxBytes: noLimit,
  whenFull: noLimit,
  whenCut: noMerge,
  merge: noMerge,
};

/** True if the options ask for shards. Throws {@link InvalidOption} if some need shards, and none asks for them. */
export function isSharded(options: ShardOptions): boolean {
  if (options.shards !== undefined || options.replicas !== undefined) return true;
  const stray = shardNames.find((option) => options[option] !== undefined);
  if (stray === undefined) return false;
  throw new InvalidOption(`only a sharded map has the option '${stray}': give it shards or replicas too`);
}

/** Throws {@link InvalidOption}. `spawnSharded` checks the props too, but only after the map was returned. */
export function propsOf<Value>(name: string, options: SharedMapOptions<Value> & ShardOptions): EntryProps {
  for (const [option, why] of Object.entries(refusals)) {
    const value = options[option as keyof typeof refusals];
    if (value === undefined || (option === 'whenCut' && value === 'majority')) continue;
    throw new InvalidOption(`map '${name}' has shards, so it cannot have '${option}': ${why}`);
  }
  const {
    shards = 64,
    replicas = 3,
    replica = true,
    durable = false,
    waitForHolders = true,
    spreadBy,
    label,
  } = options;
  checkRange('shards', shards, 4096);
  checkRange('replicas', replicas, 9);
  checkChoice('waitForHolders', waitForHolders);
  if (spreadBy !== undefined) checkName('spreadBy', spreadBy);
  if (label !== undefined) checkFunction('label', label);
  if (durable && !waitForHolders)
    throw new InvalidOption(
      `map '${name}' is durable, so its shards always wait for their disks: remove waitForHolders`,
    );
  return { shards, replicas, replica, durable, waitForHolders, spreadBy, label, immutable: true };
}

/** What all objects of one process must agree on, in words. */
export function ruleOf({ shards, replicas, replica, waitForHolders, spreadBy }: EntryProps): string {
  return inspect({ shards, replicas, replica, waitForHolders, spreadBy }, { breakLength: Infinity, compact: true });
}

function checkRange(option: string, value: number, most: number): void {
  if (!Number.isInteger(value) || value < 1 || value > most)
    throw invalid(option, `a whole number from 1 to ${most}`, value);
}
