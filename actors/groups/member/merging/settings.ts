/** Checks the props `whenCut` and `merge`. */
import { inspect } from 'node:util';
import type { ReplicatedProps } from '../../types/props.js';
import { InvalidOption } from '../../errors/errors.js';
import type { Host } from '../../host/host.js';
import { Merging } from '../../host/replica/merging.js';

/** The props that matter here. */
type Given = Pick<ReplicatedProps<unknown, unknown>, 'whenCut' | 'merge' | 'order' | 'durable'>;

/** A new member's part in merges; undefined unless its group is partitionable. Throws {@link InvalidOption}. */
export function mergingFor({ options }: Host, kind: string, group: string, props: Given): Merging | undefined {
  const { whenCut = 'majority', merge, order = 'total', durable } = props;
  if (whenCut !== 'majority' && whenCut !== 'both')
    throw new InvalidOption(`whenCut must be 'majority' or 'both', not ${inspect(whenCut)}`);
  if (merge !== undefined && props.whenCut === undefined)
    throw new InvalidOption(`merge needs whenCut: 'both'; without it only the majority of '${group}' goes on`);
  if (whenCut === 'majority') return undefined;
  const needs = (what: string) => new InvalidOption(`'${group}' has whenCut: 'both', which needs ${what}`);
  if (kind !== 'replicated') throw needs('spawnReplicated: plain members have no common state to merge');
  if (typeof merge !== 'function')
    throw needs(`a function merge(state, other, ctx), not ${inspect(merge)}: otherwise one side's work would be lost`);
  if (order !== 'total') throw needs(`the order 'total', not ${inspect(order)}`);
  if (durable === true) throw needs('a group without durable: true, since a log on disk holds only one history');
  if (options.rekey) throw needs('a domain without rekey: true, since only a quorum can draw a group key');
  if (!options.rejoin) throw needs('a node that comes back after a cut: leave out rejoin: false');
  return new Merging(merge as Merging['merge']);
}
