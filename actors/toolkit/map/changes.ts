/** The changes of a map as an observable. */
import type { Observable } from 'rxjs';
import type { Handle } from '../link/handle.js';
import type { ToolListener } from '../link/listener.js';
import { timeOf } from '../link/machine.js';
import type { StoredEntry } from './entry.js';
import type { KeyChange, MapState } from './state.js';
import type { MapChange } from './types.js';

/** The changes that this process applies from now on. Completes when the map is closed. */
export function changesOf<Value>(map: Handle<MapState>): Observable<MapChange<Value>> {
  const { link, env } = map;
  return map.observe((subscriber) => {
    let known = link.machine;
    const notice = ([kind, now, old]: KeyChange) => {
      const change = { kind, key: (now ?? old)?.key, value: now?.read(env.codec), old: old?.read(env.codec) };
      subscriber.next(change as MapChange<Value>);
    };
    const opened = () => {
      const before = known?.entries ?? new Map<string, StoredEntry>();
      const fresh = link.machine as MapState;
      known = fresh;
      for (const change of differences(before, fresh.entries, timeOf(link))) notice(change);
    };
    const listener: ToolListener = { notice, opened, failed: (why) => subscriber.error(why) };
    link.listeners.add(listener);
    link.observers += 1;
    return () => {
      link.listeners.delete(listener);
      link.observers -= 1;
    };
  });
}

function* differences(before: MapState['entries'], after: MapState['entries'], now: number): Iterable<KeyChange> {
  for (const [key, old] of before) {
    if (!after.has(key)) yield [old.expiresAt > 0 && old.expiresAt <= now ? 'expired' : 'deleted', undefined, old];
  }
  for (const [key, entry] of after) {
    const old = before.get(key);
    if (old?.version !== entry.version) yield ['set', entry, old];
  }
}
