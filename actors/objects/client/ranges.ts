/** Watches a range of an object's collection at one of its holders. */
import { map, type Observable } from 'rxjs';
import type { WatchedRows } from '../model/watched-rows.js';
import { queryOf } from '../replica/rows/queries.js';
import { definitionOf, RowCodec } from '../replica/rows/row-codec.js';
import type { PageWithState, View } from '../replica/views.js';
import type { ShardClient } from './shard-client.js';

/** See `WatchRows`. */
export function watchRowsAt(
  { type, port }: ShardClient,
  key: string,
  name: string,
  range: object | undefined,
  hasState: boolean,
): Observable<WatchedRows> {
  definitionOf(type, name);
  const view: View = { ...(hasState && { hasState }), ...queryOf(name, range) };
  const decode = (page: PageWithState | undefined): WatchedRows => {
    const rows = page ? new RowCodec(type, key, name).rowsIn(page) : [];
    if (!hasState) return { rows };
    // a shard that nothing has written has no views
    return { rows, state: type.stateIn(page?.state ?? undefined, key) };
  };
  return port.watch(key, JSON.stringify(view)).pipe(map((page) => decode(page as PageWithState | undefined)));
}
