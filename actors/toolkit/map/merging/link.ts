/**
 * The link of a replica that goes on at every side of a partition. Its calls wait where those of other links are
 * refused.
 *
 * The process names each session itself, since two sides use the same view ids. The message that begins the session
 * follows the merge of the process's side. Until then the process reads its old state, so it never misses its own
 * writes.
 */
import { inspect } from 'node:util';
import { type Environment, type FullEnvironment, InvalidOption, type View } from '../../../groups/api/index.js';
import { asContents } from '../../../../lib/contents.js';
import { nextTurn } from '../../../groups/host/runtime/sleep.js';
import { nextNumber } from '../../base/numbers.js';
import type { ToolStatus } from '../../base/types.js';
import { ReplicaLink } from '../../link/replica.js';
import type { ToolReducer, ToolState } from '../../link/sessions.js';
import { checkChoice, checkFunction, invalid } from '../../../groups/errors/checks.js';
import { pack, type Packed, unpack } from '../../../storage/codec/packed.js';
import { stackOf, thrownOf } from '../../../storage/codec/thrown.js';
import { ignore } from '../../base/waiting.js';
import { MapState } from '../state.js';
import type { SharedMapOptions } from '../types.js';
import type { ToolKind } from '../../link/registry.js';
import type { Combine } from './choosing.js';
import { PartitionableMap, ruleOf } from './state.js';

/** The kind of tool that the options ask for. Throws `InvalidOption`. */
export function kindFor<Value>(
  env: FullEnvironment,
  name: string,
  options: SharedMapOptions<Value>,
): ToolKind<MapState> {
  const { whenCut = 'majority', merge, replica, durable } = options;
  checkChoice('whenCut', whenCut, ['majority', 'both']);
  if (merge !== undefined) {
    checkFunction('merge', merge);
    if (options.whenCut === undefined) throw invalid('whenCut', "'both' for a map with merge", undefined);
  }
  if (whenCut === 'majority') return { noun: 'map', create: () => new MapState(), suitsDisk: true };
  const needs = (what: string) => new InvalidOption(`map '${name}' has whenCut: 'both', which needs ${what}`);
  if (durable === true) throw needs('a map without durable: true, since a log on disk holds only one history');
  if (replica === false)
    throw needs('a replica; with replica: false leave out whenCut and merge, and the map works only at the majority');
  if (env.isScript) return { noun: 'map' };
  const combine = merge && combining(env, name, merge);
  return { noun: 'map', rule: ruleOf(combine), own: (system, group) => new MergingLink(system, group, combine) };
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
      const where = `${asContents(inspect(key, { maxStringLength: 60 }))} of map '${name}'`;
      error(`merge ${name}`, `merge has failed for ${where}, so the last write stays: ${stackOf(thrownOf(why))}`);
      return last;
    }
  };
}

/** The link of a map with `whenCut: 'both'`. */
class MergingLink extends ReplicaLink<PartitionableMap> {
  protected override readonly needsQuorum = false;
  #view: View | undefined;
  /** The session that this process has asked for. */
  #wanted: string | undefined;
  /** The last session, and how many of its operations have their results. */
  #former: { readonly session: string; readonly applied: number; readonly uncertain: Error } | undefined;

  constructor(
    env: Environment,
    group: string,
    private readonly combine: Combine | undefined,
  ) {
    super(env, group, () => new PartitionableMap(combine), false, mergeStates.bind(undefined, env));
  }

  override get status(): ToolStatus {
    const { primary = false, missing = [] } = this.#view ?? {};
    return { ...super.status, isCurrent: this.isCurrent && primary, missing };
  }

  protected override enter(view: View): void {
    this.#view = view;
    if (this.session !== undefined || (this.#wanted !== undefined && view.previous !== null)) return;
    this.#wanted = `${view.members[view.rank]?.id ?? ''}@r${nextNumber(this.env)}`;
    this.#begin(this.#wanted);
  }

  protected override stepped({ machine, sessions }: ToolState<PartitionableMap>): void {
    const [session, former] = [this.#wanted, this.#former];
    if (session === undefined || !sessions.has(session)) return;
    if (machine.rule !== ruleOf(this.combine)) {
      const fault = `'${this.group}' has ${machine.rule}, but this process gives ${ruleOf(this.combine)}`;
      return this.abandon(new InvalidOption(`${fault}; give all replicas the same options`));
    }
    this.#wanted = this.#former = undefined;
    this.machine = machine;
    // the former session is over, so what the group has not applied by now it never will
    const isUncertain = former && machine.applied(former.session) !== former.applied;
    this.calls.endSession(isUncertain ? former.uncertain : undefined);
    this.open(session);
  }

  protected override close(why: string): void {
    super.close(why);
    if (this.over && this.#former) this.calls.endSession(this.#former.uncertain);
  }

  protected override endCalls(session: string, uncertain: Error): void {
    this.#former = { session, applied: this.machine?.applied(session) ?? 0, uncertain };
  }

  #begin(session: string): void {
    if (session === this.#wanted) this.announce(['begin', session], () => this.#begin(session));
  }
}

/** Merges in steps, between which the process does its other work. */
async function mergeStates(
  env: Environment,
  { machine, clients }: ToolState<PartitionableMap>,
  other: PartitionableMap,
  step: () => ToolReducer,
): Promise<void> {
  // a batch that the other side has applied may still be on its way to this one
  const ahead = [...clients].filter(([session]) => other.applied(session) > machine.applied(session));
  for (const [session, { ref }] of ahead) step().dismiss(session, ref);
  const steps = machine.merge(other, step)[Symbol.iterator]();
  while (!steps.next().done) await nextTurn(env);
}
