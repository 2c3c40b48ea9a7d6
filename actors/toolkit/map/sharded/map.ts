/** A map that keeps each key in a few processes, and the checks of its options. */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { defer, distinctUntilChanged, map, type Observable, switchMap } from 'rxjs';
import type { WaitOptions } from '../../base/types.js';
import { checkWait, none } from '../../base/waiting.js';
import { type LeasedRow, Remote } from '../writer.js';
import type { SpawnedMap, ShardOptions, SharedMapOptions } from '../types.js';
import { checkChoice, checkFunction, checkKey, checkName, invalid } from '../../../groups/errors/checks.js';
import { unpack } from '../../../storage/codec/packed.js';
import { type Environment, InvalidOption } from '../../../groups/api/index.js';
import { type EntryProps, ShardedLink } from './link.js';

/** The names in {@link ShardOptions}. */
export const shardNames = ['shards', 'replicas', 'spreadBy', 'waitForHolders', 'label'] as const;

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
function propsOf<Value>(name: string, options: SharedMapOptions<Value> & ShardOptions): EntryProps {
  for (const [option, why] of Object.entries(refusals)) {
    const value = options[option as keyof typeof refusals];
    if (value === undefined || (option === 'whenCut' && value === 'majority')) continue;
    throw new InvalidOption(`map '${name}' has shards, so it cannot have '${option}': ${why}`);
  }
  const { shards = 64, replicas = 3, replica = true, durable, waitForHolders = true, spreadBy, label } = options;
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
function ruleOf({ shards, replicas, replica, waitForHolders, spreadBy }: EntryProps): string {
  return inspect({ shards, replicas, replica, waitForHolders, spreadBy }, { breakLength: Infinity, compact: true });
}

function checkRange(option: string, value: number, most: number): void {
  if (!Number.isInteger(value) || value < 1 || value > most)
    throw invalid(option, `a whole number from 1 to ${most}`, value);
}

/** A map with `shards` or `replicas`. */
export class InShards<Value> extends Remote<Value> implements SpawnedMap<Value> {
  declare readonly link: ShardedLink;

  constructor(parent: Ref<never>, name: string, options: SharedMapOptions<Value> & ShardOptions) {
    const props = propsOf(name, options);
    const own = (env: Environment, group: string, durable: boolean) => new ShardedLink(env, group, props, durable);
    super(parent, name, options, { noun: 'map', rule: ruleOf(props), own, suitsDisk: props.waitForHolders === true });
  }

  /** Also waits for the copies that this process has to fetch before another may end. */
  override async ready(options: WaitOptions = none): Promise<void> {
    checkWait('ready', options);
    const placed = super.ready().then(() => this.link.placed());
    await this.within(options, placed, () => false);
  }

  protected override leased(key: string): LeasedRow | Promise<LeasedRow> {
    return this.link.leased(key);
  }

  async *keys(prefix?: string): AsyncIterable<string> {
    await this.call(null, none);
    yield* this.link.entries.keys(prefix);
  }

  watch(key: string): Observable<Value | undefined> {
    checkKey(key);
    const values = defer(() => this.call(null, none)).pipe(
      switchMap(() => this.link.watch(key)),
      distinctUntilChanged((one, other) => one?.[1] === other?.[1]),
      map((entry) => entry && (unpack(this.env.codec, entry[0]) as Value)),
    );
    return this.observe((subscriber) => values.subscribe(subscriber));
  }

  async giveUp(shard: number): Promise<void> {
    await this.call(null, none);
    await this.link.entries.giveUp(shard);
  }

  async split(shard: number): Promise<void> {
    await this.call(null, none);
    await this.link.entries.split(shard);
  }
}
