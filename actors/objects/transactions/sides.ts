/**
 * Keeps a transaction from running the old code of one type and the new code of another (rule Y11). The types of one
 * release switch a moment apart, and so do the groups of one type.
 */
import { type Environment, versions } from '../../api/index.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Side } from '../replica/records/transactions.js';

/** A process looks for the version that a type runs after so many milliseconds, until it knows. */
const pollMillis = 20;

/** By system: the switches that were still to come when it spawned their types. So one release has brought them. */
const witnessed = new WeakMap<Environment, Set<string>>();

function switchOf({ name, versions: [newest] }: ObjectType): string {
  return `version ${newest?.version ?? 0} of '${name}'`;
}

/** Call it when a type has been spawned. A type that has kept its `previous` since an earlier deploy is no partner of later ones. */
export function witnessSwitch(
  env: Environment,
  type: ObjectType,
  objects: Parameters<typeof versions>[0],
  isRunning: () => boolean,
): void {
  if (type.versions.length < 2 || !isRunning()) return;
  const { current } = versions(objects);
  if (current === null) env.after(pollMillis, () => witnessSwitch(env, type, objects, isRunning));
  else if (current < (type.versions[0]?.version ?? 0))
    witnessed.set(env, (witnessed.get(env) ?? new Set<string>()).add(switchOf(type)));
}

/** On which side of its type's switch some code is. Undefined for a type without `previous`. */
export function sideOf(env: Environment, type: ObjectType, code: Code): Side | undefined {
  if (type.versions.length < 2) return undefined;
  const name = switchOf(type);
  const partners = witnessed.get(env);
  return { name, isBefore: code !== type.versions[0], partners: partners?.has(name) ? [...partners] : [] };
}

/** The switch that a transaction has to wait for, if it has run code on both sides. */
export function awaitedAmong(sides: readonly Side[]): string | undefined {
  const belong = (one: Side, other: Side): boolean =>
    one.name === other.name || one.partners.includes(other.name) || other.partners.includes(one.name);
  return sides.find((one) => one.isBefore && sides.some((other) => !other.isBefore && belong(one, other)))?.name;
}

/** These sides, each once. */
export function joined(sides: readonly Side[], more: readonly Side[]): Side[] {
  return [...new Map([...sides, ...more].map((side) => [JSON.stringify(side), side])).values()];
}
