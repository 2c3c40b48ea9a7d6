/** What the methods of one system can name: types of objects by their definitions, and services. */
import { type Environment, InvalidOption } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { invalid } from '../../groups/errors/checks.js';
import type { Code } from './definition.js';

/** Answers `ctx.objects` and `ctx.use`. Both throw `InvalidOption`. */
export interface Directory {
  objectsOf(definition: Code): unknown;
  serviceOf(name: string): unknown;
}

/** One result of `spawnObjects`. */
interface Spawned {
  readonly objects: object;
  /** False if the definition is only its `previous`. */
  readonly isNewest: boolean;
  readonly isRunning: () => boolean;
}

/** Throws `InvalidOption`. */
export function checkDefinition(what: string, given: unknown): asserts given is Code {
  const { state, methods } = (given ?? {}) as Partial<Code>;
  if (typeof state !== 'function' || !methods) throw invalid(what, 'a result of defineObject', given);
}

/** The directory of an actor system. It keeps the definitions that a reload replaces, since older modules still name them. */
class SystemDirectory implements Directory {
  readonly services = new Map<string, unknown>();
  readonly #entries = new WeakMap<Code, Map<string, Spawned>>();

  /** Notes a type under each of its definitions, the newest first. */
  add(name: string, versions: readonly Code[], objects: object, isRunning: () => boolean): void {
    for (const code of versions) {
      const byName = this.#entries.getOrInsertComputed(code, () => new Map<string, Spawned>());
      byName.set(name, { objects, isNewest: code === versions[0], isRunning });
    }
  }

  objectsOf(definition: Code): unknown {
    const all = [...(this.#entries.get(definition) ?? [])];
    const running = preferring(all, ([, { isRunning }]) => isRunning());
    const found = preferring(running, ([, { isNewest }]) => isNewest);
    if (found.length === 1) return found[0]?.[1].objects;
    const what = `the definition with the methods ${Object.keys(definition.methods).slice(0, 5).join(', ')}`;
    const names = found.map(([name]) => `'${name}'`).join(' and ');
    throw new InvalidOption(
      names
        ? `${what} is spawned as ${names}: give each type its own copy, { ...definition }, and name that`
        : `${what} is not spawned in this system: pass it, and no copy, to spawnObjects when the process starts`,
    );
  }

  serviceOf(name: string): unknown {
    if (this.services.has(name)) return this.services.get(name);
    throw new InvalidOption(`this system lacks the service '${name}': call provide(system, service, value) first`);
  }
}

function preferring<Item>(all: Item[], isBetter: (item: Item) => boolean): Item[] {
  return all.some(isBetter) ? all.filter(isBetter) : all;
}

/** The directory of an environment's system. */
export function directoryOf(env: Environment): SystemDirectory {
  return extensionsOf(env).get(SystemDirectory);
}
