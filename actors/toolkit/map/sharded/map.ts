/** A map that keeps each key in a few processes. */
import type { Ref } from 'nact';
import type { WaitOptions } from '../../base/types.js';
import { checkWait, none } from '../../base/waiting.js';
import type { LeasedRow } from '../writer.js';
import { Remote } from '../remote.js';
import type { ShardedMap, ShardOptions, SharedMapOptions } from '../types.js';
import { ShardedLink } from './link.js';
import { propsOf, ruleOf } from './options.js';
import { defer, distinctUntilChanged, map, type Observable, switchMap } from 'rxjs';
import { checkKey } from '../../../common/checks.js';
import { unpack } from '../../../common/packing.js';

/** A map with `shards` or `replicas`. */
export class InShards<Value> extends Remote<Value> implements ShardedMap<Value> {
  declare readonly link: ShardedLink;

  constructor(parent: Ref<never>, name: string, options: SharedMapOptions<Value> & ShardOptions) {
    const props = propsOf(name, options);
    super(parent, name, options, {
      noun: 'map',
      own: { rule: ruleOf(props), link: (env, group) => new ShardedLink(env, group, props) },
    });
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
}
