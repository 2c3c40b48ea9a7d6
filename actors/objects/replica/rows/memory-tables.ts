/** Tables over the maps and lists of `Shared`. */
import { assert, must } from '../../model/assert.js';
import type { KeptEvent, Shared } from '../records/shard.js';
import type { OwnedTable, Table, Tables } from './rows.js';

/** Finds a map. Some are absent until their first row `isComing`, so that a snapshot may lack them. None is ever replaced. */
type Finder<Id, Value> = (isComing: boolean) => Map<Id, Value> | undefined;

/** Gets the owner or else the id of a row that changes. */
export type OnChange<Row> = (name: string, before: Row | undefined, after: Row | undefined) => void;

/** A map of rows. `formOf` gives the stored form of a row that owns others, which holds their map. */
export class MapTable<Id, Row, Form extends Row = Row> implements Table<Id, Row> {
  #found: Map<Id, Form> | undefined;

  constructor(
    private readonly find: Finder<Id, Form>,
    private readonly onChange?: OnChange<Row>,
    private readonly formOf = (row: Row, _before: Form | undefined): Form => row as Form,
  ) {}

  get #map(): Map<Id, Form> | undefined {
    this.#found ??= this.find(false);
    return this.#found;
  }

  get size(): number {
    return this.#map?.size ?? 0;
  }

  get(id: Id): Row | undefined {
    return this.#map?.get(id);
  }

  put(id: Id, row: Row): void {
    const map = must(this.#map ?? this.find(true), 'a table has a map for its first row');
    const before = map.get(id);
    map.set(id, this.formOf(row, before));
    this.onChange?.(String(id), before, row);
  }

  delete(id: Id): void {
    const before = this.get(id);
    if (this.#map?.delete(id)) this.onChange?.(String(id), before, undefined);
  }

  range(): Iterable<readonly [Id, Row]> {
    return this.#map ?? [];
  }
}

/** A map of rows inside the stored form of each owner. Without `mapIn` that form is the map, and lasts while it has rows. */
export class NestedTable<Id, Row, Form = Map<Id, Row>> implements OwnedTable<Id, Row> {
  #found: Map<string, Form> | undefined;

  constructor(
    private readonly find: Finder<string, Form>,
    private readonly onChange?: OnChange<Row>,
    private readonly mapIn?: (owner: Form) => Map<Id, Row>,
  ) {}

  get #map(): Map<string, Form> | undefined {
    this.#found ??= this.find(false);
    return this.#found;
  }

  sizeOf(owner: string): number {
    return this.#mapOf(owner)?.size ?? 0;
  }

  get(owner: string, id: Id): Row | undefined {
    return this.#mapOf(owner)?.get(id);
  }

  put(owner: string, id: Id, row: Row): void {
    const map = this.#mapOf(owner) ?? this.#newMap(owner);
    this.onChange?.(owner, map.get(id), row);
    map.set(id, row);
  }

  add(owner: string, id: Id, row: Row): void {
    this.put(owner, id, row);
  }

  delete(owner: string, id: Id): void {
    const map = this.#mapOf(owner);
    if (!map) return;
    this.onChange?.(owner, map.get(id), undefined);
    map.delete(id);
    if (map.size === 0 && !this.mapIn) this.#map?.delete(owner);
  }

  range(owner: string): Iterable<readonly [Id, Row]> {
    return this.#mapOf(owner) ?? [];
  }

  owners(): Iterable<string> {
    return this.#map?.keys() ?? [];
  }

  #mapOf(owner: string): Map<Id, Row> | undefined {
    const form = this.#map?.get(owner);
    return form && this.mapIn ? this.mapIn(form) : (form as Map<Id, Row> | undefined);
  }

  #newMap(owner: string): Map<Id, Row> {
    assert(!this.mapIn, 'the row of an owner comes before those that it owns');
    const map = new Map<Id, Row>();
    must(this.#map ?? this.find(true), 'a table has a map for its first row').set(owner, map as Form);
    return map;
  }
}

/** The sessions, and the answers that they own. */
export function sessionTables(sessions: Shared['sessions']): Pick<Tables, 'sessions' | 'answers'> {
  const find = (): Shared['sessions'] => sessions;
  return {
    sessions: new MapTable(find, undefined, ({ tick }: { readonly tick: number }, before) => ({
      answers: before?.answers ?? new Map<never, never>(),
      tick,
    })),
    answers: new NestedTable(find, undefined, ({ answers }) => answers),
  };
}

/** The list of events. Its last has the shard's count. */
export class EventTable implements Table<number, KeptEvent> {
  constructor(private readonly events: Readonly<Pick<Shared['events'], 'last' | 'count'>>) {}

  get size(): number {
    return this.events.last.length;
  }

  get #oldest(): number {
    return this.events.count - this.size + 1;
  }

  get(count: number): KeptEvent | undefined {
    return this.events.last[count - this.#oldest];
  }

  put(count: number, event: KeptEvent): void {
    assert(count === this.events.count, 'an event is counted just before it is put');
    this.events.last.push(event);
  }

  replace(count: number, event: KeptEvent): void {
    this.events.last[count - this.#oldest] = event;
  }

  delete(count: number): void {
    assert(count === this.#oldest, 'only the oldest event is deleted');
    this.events.last.shift();
  }

  range(): Iterable<readonly [number, KeptEvent]> {
    return this.events.last.map((event, place) => [this.#oldest + place, event]);
  }
}

/** Finds a map that begins with its first row. */
export function optional<Name extends 'named' | 'journals' | 'stragglers' | 'locks' | 'decisions'>(
  shared: Pick<Shared, Name>,
  name: Name,
) {
  return (isComing: boolean): Shared[Name] => {
    if (isComing) shared[name] ??= new Map();
    return shared[name];
  };
}
