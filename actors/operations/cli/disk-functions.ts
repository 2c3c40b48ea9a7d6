/** The functions with which `nact-groups disk` applies logged messages: a user's, or those of `member` and `demo`. */
import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Context } from '../../groups/types/context.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import type { Settings } from '../../sharding/settings.js';
import { shardFunction, shardProps } from '../../sharding/shard/shard.js';
import type { ShardState } from '../../sharding/shard/state.js';
import { isStored } from '../../storage/store/keeping/stored-state.js';
import { apply as applyToBoard, emptyBoard } from './demo-board.js';
import { applyMessage, emptyState, type MemberMessage, type MemberState } from './member-state.js';

const noModule = 'objects need --objects, and no --module';

/** A function for messages or for views. */
export type Apply = (state: unknown, what: unknown, ctx: Context) => unknown;

/** What the command knows of an actor. */
export interface Functions {
  readonly apply?: Apply | undefined;
  readonly onView?: Apply | undefined;
  readonly restore?: ((snapshot: unknown) => unknown) | undefined;
  readonly codec?: Codec | undefined;
  /** For keyed actors: how each begins. */
  readonly initial?: Partial<Pick<Settings, 'initialState' | 'initialStateFunc' | 'layer'>> | undefined;
  /** For objects, whose function serves all versions: the lines that show the first `width` shards of a state. */
  readonly linesOf?: ((state: unknown, width?: number) => AsyncIterable<object>) | undefined;
}

/** Loads a user's module. The function is the export `name`, or else the first of `guesses` that the module has. */
export async function loadFunctions(
  file: string,
  name: string | undefined,
  guesses: readonly string[],
): Promise<Functions> {
  if (!existsSync(file)) throw new Error(`there is no module '${file}'; give --module the path of a JavaScript file`);
  const module = (await import(pathToFileURL(file).href).catch((error: unknown) => {
    throw new Error(`the module '${file}' does not load: ${String(error)}`);
  })) as Functions & Record<string, unknown>;
  const functions = Object.keys(module).filter((key) => typeof module[key] === 'function');
  const wanted = name === undefined ? guesses : [name];
  const found = wanted.find((key) => functions.includes(key));
  if (found === undefined) {
    const choice =
      functions.length > 0 ? `give --export one of ${functions.join(', ')}` : "export the actor's function";
    throw new Error(`'${file}' exports no function '${wanted.join("' or '")}'; ${choice}`);
  }
  const { onView, restore, codec } = module;
  const initial =
    'initialState' in module || 'initialStateFunc' in module ? (module as Functions['initial']) : undefined;
  return { apply: module[found] as Apply, onView, restore, codec, initial };
}

/** The function of `member` or `demo`, if the snapshot has exactly the keys of that command's state. */
export function builtInFunction(snapshot: unknown): Apply | undefined {
  if (typeof snapshot !== 'object' || snapshot === null || !('applied' in snapshot)) return undefined;
  const keys = Object.keys(snapshot).join();
  if (keys === Object.keys(emptyBoard({ total: 0 })).join()) return applyToBoard as Apply;
  if (keys !== Object.keys(emptyState()).join()) return undefined;
  return (state, message, ctx) =>
    applyMessage(state as MemberState, message as MemberMessage, ctx.from.id, ctx.position);
}

/** The functions of a group of at most `width` shards, from a module with the function of its keyed actors. */
export function functionsOf(group: string, functions: Functions, width: number): Functions {
  const { apply, initial, linesOf } = functions;
  if (!apply) return functions;
  if (!initial)
    throw new Error(`'${group}' is a shard, so let the module export its actors' initialState or initialStateFunc`);
  const settings = initial as Settings;
  const f = shardFunction(apply, settings) as Apply;
  return {
    apply(state, message, ctx) {
      if ((state as ShardState).term && !settings.layer) throw new Error(noModule);
      return f(state, message, ctx);
    },
    restore(state) {
      if (isStored(state) && !settings.layer) throw new Error(noModule);
      return state;
    },
    onView: shardProps(settings).onView as Apply,
    linesOf: linesOf && ((state) => linesOf(state, width)),
  };
}
