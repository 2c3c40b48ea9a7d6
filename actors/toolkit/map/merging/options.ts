/** Checks the options `whenCut` and `merge` of a map, and chooses its kind of state. */
import { inspect } from 'node:util';
import { type Environment, InvalidOption } from '../../../index.js';
import { checkChoice, checkFunction, invalid } from '../../../common/checks.js';
import { pack, type Packed, unpack } from '../../../common/packing.js';
import { ignore } from '../../base/waiting.js';
import type { ToolKind } from '../../link/handle.js';
import { MergingLink } from '../../link/merging.js';
import { MapState } from '../state.js';
import type { SharedMapOptions } from '../types.js';
import type { Combine } from './choosing.js';
import { PartitionableMap, ruleOf } from './state.js';

/** The kind of tool that the options ask for. Throws `InvalidOption`. */
export function kindFor<Value>(env: Environment, name: string, options: SharedMapOptions<Value>): ToolKind<MapState> {
  const { whenCut = 'majority', merge, replica, durable } = options;
  checkChoice('whenCut', whenCut, ['majority', 'both']);
  if (merge !== undefined) {
    checkFunction('merge', merge);
    if (options.whenCut === undefined) throw invalid('whenCut', "'both' for a map with merge", undefined);
  }
  if (whenCut === 'majority') return { noun: 'map', create: () => new MapState() };
  const needs = (what: string) => new InvalidOption(`map '${name}' has whenCut: 'both', which needs ${what}`);
  if (durable === true) throw needs('a map without durable: true, since a log on disk holds only one history');
  if (replica === false)
    throw needs('a replica; with replica: false leave out whenCut and merge, and the map works only at the majority');
  const combine = merge && combining(env, name, merge);
  const create = () => new PartitionableMap(combine);
  const rule = ruleOf(combine);
  return {
    noun: 'map',
    create,
    own: { rule, link: (system, group) => new MergingLink(system, group, create, rule) },
  };
}

/** A `merge` that fails for one key must not cost a side all its writes. */
function combining<Value>(
  { codec, error }: Environment,
  name: string,
  merge: NonNullable<SharedMapOptions<Value>['merge']>,
): Combine {
  const valueOf = (data: Packed | undefined) => (data === undefined ? undefined : (unpack(codec, data) as Value));
  return (last, other, key) => {
    try {
      const value = merge(valueOf(last), valueOf(other), key);
      if (value === undefined && last !== undefined && other !== undefined)
        throw new InvalidOption('merge returned nothing, although neither side has deleted the key: return a value');
      if (!(value instanceof Promise)) return value === undefined ? undefined : pack(codec, value);
      value.catch(ignore);
      throw new InvalidOption('merge must return the value itself, not a promise');
    } catch (why) {
      const where = `${inspect(key, { maxStringLength: 60 })} of map '${name}'`;
      error(`merge ${name}`, `merge has failed for ${where}, so the last write stays: ${inspect(why)}`);
      return last;
    }
  };
}
