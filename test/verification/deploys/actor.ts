/** The programs that are deployed. A replicated actor and some keyed ones run the same function. */
import type { Ref } from 'nact';
import { type GroupRef, type Previous, type ReplicatedContext, spawnReplicated } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import type { Plan } from './plan.js';

/** The first is the replicated actor, and the others are keys. */
export const accounts = ['hub', 'k0', 'k1', 'k2'];

/** A call has a target and a delay. Its sends have the ids `CALL>NAME`, and its timer has `CALL>timer`. */
export interface Message {
  readonly id: string;
  readonly to?: string;
  readonly delay?: number;
  readonly text?: string;
}

/** A state. Each upgrade raises `shape`, and multiplies `sum` by ten. */
export interface Books {
  readonly shape: number;
  readonly sum: number;
  readonly got: readonly (readonly [id: string, version: number])[];
}

/** What a node runs. */
export interface Program {
  readonly version: number;
  /** The oldest version that it has. */
  readonly oldest: number;
  readonly switchWhen?: 'ready' | 'told';
  /** In place of the sends of its version. */
  readonly sends?: readonly (readonly [name: string, text: string])[];
}

/** A node's actors. They reply with their sum. */
export interface Actors {
  readonly groups: readonly GroupRef<never>[];
  of(account: string): GroupRef<Message, Books, number>;
}

type Context = Pick<ReplicatedContext<Message, number>, 'send' | 'after' | 'reply' | 'version'>;

/** Spawns a program. `faults` gets what any replica or replay finds wrong. */
export function spawnProgram(system: Ref<never>, plan: Plan, program: Program, faults: string[]): Actors {
  const ruleOf = (version: number) => {
    const { sends = Array.from({ length: version + 1 }, (_, i) => [String(i), ''] as const) } = program;
    const f = (books: Books, { id, to, delay = 0 }: Message, ctx: Context): Books => {
      if (books.shape !== version || ctx.version !== version)
        faults.push(
          `version ${version} takes ${id} in a state of ${books.shape}, with ctx.version ${String(ctx.version)}`,
        );
      const sum = books.sum + version + 1;
      if (to !== undefined) {
        for (const [name, text] of sends) ctx.send(of(to), { id: `${id}>${name}`, text });
        ctx.after(delay + version, { id: `${id}>timer` });
        ctx.reply(sum);
      }
      return { ...books, sum, got: [...books.got, [id, version]] };
    };
    return plan.isAsync ? (...all: Parameters<typeof f>) => Promise.resolve().then(() => f(...all)) : f;
  };
  const initialOf = (shape: number) => ({ shape, sum: 0, got: [], ballast: 'x'.repeat(plan.ballast) }) as Books;
  const upgrade = (books: Books): Books => ({ ...books, shape: books.shape + 1, sum: 10 * books.sum });
  const chainFrom = (version: number, isKeyed: boolean): Previous<Books> | undefined => {
    if (version < program.oldest) return undefined;
    const previous = chainFrom(version - 1, isKeyed);
    return { version, f: ruleOf(version), upgrade, previous, ...(isKeyed && { initialState: initialOf(version) }) };
  };
  const { version, switchWhen } = program;
  const propsOf = (isKeyed: boolean) => ({
    initialState: initialOf(version),
    ...(version > 0 && { version, switchWhen, previous: chainFrom(version - 1, isKeyed) }),
    durable: plan.isDurable,
    ...(plan.isDurable && { snapshotEvery: plan.snapshotEvery }),
  });
  const hub = spawnReplicated<Books, Message, number>(system, ruleOf(version), 'hub', propsOf(false));
  const keyed = spawnSharded<Books, Message, number>(system, ruleOf(version), 'keyed', {
    ...propsOf(true),
    shards: plan.shards,
  });
  const of: Actors['of'] = (account) => (account === 'hub' ? hub : keyed.of(account));
  return { groups: [hub, keyed], of };
}
