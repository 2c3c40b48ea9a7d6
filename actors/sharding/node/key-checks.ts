/** The oldest holder of a shard checks in the background that changed states can be serialized, and warns of the others. */
import { setRecent } from '../../../lib/lists.js';
import { described, unsendableOf } from '../shard/unsendable-keys.js';
import { partOf, shardFor, type Sharding } from './sharding.js';
import { BackgroundCheck } from '../../groups/host/background-check.js';

/** The log names a key again when it has named so many others. */
const reportedMax = 10_000;

/** Returns the function that notes a changed key. */
export function watchKeys(sharding: Sharding): (key: string) => void {
  const { host, settings, placement } = sharding;
  const reported = new Map<string, true>();
  let changed = new Set<string>();
  const check = new BackgroundCheck(host, function* () {
    const keys = changed;
    changed = new Set();
    const found = yield* unsendableOf(statesOf(sharding, keys), host.refs);
    if (found.size === 0) return;
    for (const key of found.keys()) setRecent(reported, key, true, reportedMax);
    const what = described(found, settings, host.refs);
    placement.log.error(`actors of '${settings.name}' will be dropped when their shard next moves: ${what}`);
  });
  return (key) => {
    if (!reported.has(key)) changed.add(key);
    check.request();
  };
}

function* statesOf(sharding: Sharding, keys: Iterable<string>): Generator<[string, unknown]> {
  for (const key of keys) {
    const state = partOf(shardFor(sharding, key));
    if (state?.actors.has(key)) yield [key, state.actors.get(key)];
  }
}
