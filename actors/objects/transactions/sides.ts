/**
 * Keeps a transaction from running the old code of one type and the new code of another (rule Y11). The types of one
 * release switch a moment apart, and so do the groups of one type.
 *
 * Two switches are *partners* if some process has found both still to come. A type that has kept its `previous` since an
 * earlier deploy is thus no partner of later ones. The first shard of a type stores its partners, for processes that start later.
 */
import { backoff } from '../../../lib/backoff.js';
import { type Environment, versions } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { type CensusClient, censusOfShard } from '../client/census.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Side } from '../replica/records/transactions.js';

/** The first and the longest pause before a process looks or asks again, in milliseconds. */
const pauses = [20, 1000] as const;

/** A switch that was still to come when this process spawned its type. */
interface Pending {
  readonly client: CensusClient;
  readonly isRunning: () => boolean;
  /** Undefined until its first shard has told those that it has stored. */
  stored?: readonly string[];
}

/** The switches that one node has found still to come. */
class WitnessedSwitches {
  readonly byName = new Map<string, Pending>();
}

function switchOf({ name, versions: [newest] }: ObjectType): string {
  return `version ${newest?.version ?? 0} of '${name}'`;
}

/** Call it when a type has been spawned. */
export async function witnessSwitch(
  client: CensusClient,
  objects: Parameters<typeof versions>[0],
  isRunning: () => boolean,
): Promise<void> {
  const { env, type } = client;
  if (type.versions.length < 2) return;
  const isOver = (): boolean => !isRunning() || versions(objects).current === type.versions[0]?.version;
  type.hasSwitched = isOver;
  while (isRunning() && versions(objects).current === null) await sleep(env, pauses[0]);
  if (isOver()) return;
  const all = extensionsOf(env).get(WitnessedSwitches).byName;
  all.set(switchOf(type), { client, isRunning });
  await Promise.all(Array.from(all, ([name, pending]) => exchange(name, pending, [...all.keys()])));
}

/** Lets the first shard store these partners, and learns those that it has. */
async function exchange(name: string, pending: Pending, partners: readonly string[]): Promise<void> {
  for (let tries = 0; pending.isRunning(); tries++) {
    const census = await censusOfShard(pending.client, 0, { pairing: { name, partners } }).catch(() => undefined);
    if (census) {
      pending.stored = census.partners;
      return;
    }
    await sleep(pending.client.env, backoff(...pauses, tries));
  }
}

/** On which side of its type's switch some code is. Undefined for a type without `previous`. */
export function sideOf(env: Environment, type: ObjectType, code: Code): Side | undefined {
  if (type.versions.length < 2) return undefined;
  const name = switchOf(type);
  if (code === type.versions[0]) return { name, isBefore: false };
  const all = extensionsOf(env).get(WitnessedSwitches).byName;
  const stored = all.get(name)?.stored;
  return { name, isBefore: true, partners: stored && [name, ...stored, ...all.keys()] };
}

/** The side of a type whose switch is still to come, as this process sees it. A holder with only the old code tells none. */
export function pendingSideOf(env: Environment, type: ObjectType): Side | undefined {
  const previous = type.versions[1];
  return previous && type.hasSwitched?.() === false ? sideOf(env, type, previous) : undefined;
}

/** The switch that a transaction has to wait for, if it has run code on both sides. */
export function awaitedAmong(sides: readonly Side[]): string | undefined {
  const after = sides.filter(({ isBefore }) => !isBefore);
  return sides.find(({ isBefore, partners }) => isBefore && after.some(({ name }) => partners?.includes(name) ?? true))
    ?.name;
}

/** These sides, each once. */
export function joined(sides: readonly Side[], more: readonly Side[]): Side[] {
  return [...new Map([...sides, ...more].map((side) => [JSON.stringify(side), side])).values()];
}
