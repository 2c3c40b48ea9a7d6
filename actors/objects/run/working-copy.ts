/** Gives a run its copy of the state, and turns that copy and its written rows into effects. */
import { isSame, type Packed, sizeOf, unpack } from '../../common/packing.js';
import { must } from '../model/assert.js';
import { watchDefaults, withDefaults } from '../model/defaults.js';
import { asThrown } from '../model/upgrading.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Origin } from '../model/origin.js';
import type { Effect, Write } from '../replica/records/shard.js';
import type { OrderedTable } from '../replica/rows/rows.js';

/** What this uses of a `Run`. */
export interface Staging {
  readonly runner: { readonly type: ObjectType };
  readonly ground: { isStored(key: string): boolean };
  readonly code: Code;
  readonly key: string;
  readonly origin: Origin;
  readonly effects: Effect[];
  readonly writes: OrderedTable<Write> | undefined;
  readonly isRemoved: boolean;
  before: Packed | undefined;
  state: unknown;
  /** The copy and its first bytes, if defaults have filled it, and until the method assigns one of their fields. */
  filled: { readonly state: unknown; readonly data: Packed } | undefined;
}

/** Throws what `state()` or `upgrade` throws. */
export function copyState(run: Staging, stored: Packed | undefined): void {
  const { code, key } = run;
  const { type } = run.runner;
  run.before = stored ?? type.stored(code, code.state({ key }));
  try {
    run.state = type.stateIn(run.before, key, code);
  } catch (error) {
    throw asThrown(error);
  }
  if (!code.defaults) return;
  const [version, bare] = unpack(type.env.codec, run.before) as [number, unknown];
  if (version !== (code.version ?? 0)) return;
  const onAssign = (): void => {
    run.filled = undefined;
  };
  if (watchDefaults(run.state, bare, code.defaults, onAssign))
    run.filled = { state: run.state, data: type.stored(code, run.state) };
}

/** Whether its object would exist if it returned now. Throws `NotEncodable`. */
export function leavesObject(run: Staging): boolean {
  if (run.isRemoved || run.ground.isStored(run.key)) return !run.isRemoved;
  if (run.writes && allIn(run.writes).some(([, value]) => value !== null)) return true;
  return run.before !== undefined && !isSame(run.runner.type.stored(run.code, run.state), unchangedOf(run));
}

/** Adds the last effects of a method that has returned. Throws if its state cannot be stored. */
export function stageState(run: Staging): void {
  if (run.isRemoved) return void run.effects.push({ kind: 'remove' });
  const { code, key } = run;
  const { type } = run.runner;
  const unchanged = unchangedOf(run);
  run.state = withDefaults(type.env.codec, run.state, code.defaults);
  const data = type.stored(code, run.state);
  const isCreated = run.writes !== undefined && stageWrites(run, run.writes);
  if (isSame(data, unchanged) && !isCreated) return;
  const remedy = 'spread it over more keys, or raise stateBytesMax';
  type.checkSize(key, 'the state', sizeOf(data), type.limits.stateBytesMax, remedy);
  if (code.indexes || code.unique) type.indexFunctions.get(code.version ?? 0)?.check(key, run.state, data);
  run.effects.push({ kind: 'state', data });
}

/** The bytes that need no commit. Defaults are no change unless the method has assigned one, or a new state. */
function unchangedOf({ before, state, filled }: Staging): Packed {
  return filled && filled.state === state ? filled.data : must(before, 'a run that returns has begun');
}

/** True if they make the object exist, so that it needs a stored state. */
function stageWrites(run: Staging, table: OrderedTable<Write>): boolean {
  const isStored = run.ground.isStored(run.key);
  const writes = isStored ? allIn(table) : allIn(table).filter(([, value]) => value !== null);
  if (writes.length === 0) return false;
  run.effects.push({ kind: 'items', revision: run.origin.id, writes });
  return !isStored;
}

function allIn(table: OrderedTable<Write>): Write[] {
  return Array.from(table.range({ from: '', to: '\uffff' }), ([, write]) => write);
}
