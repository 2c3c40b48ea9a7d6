/** Removes the answers that nobody can ask for any more. A shard without such answers runs no timer. */
import { ask, domain, type GroupRef } from '../index.js';
import { unpack } from '../common/packing.js';
import type { Coordinator } from './coordinator.js';
import type { Control } from './replica.js';

/** The least time between two sweeps, in milliseconds. */
export const tickMillis = 30_000;
/** So many questions about letters are under way at a time. */
const questionsMax = 64;

/** Returns a function that asks for a sweep. */
export function sweeper(coordinator: Coordinator): () => void {
  const { env, term } = coordinator;
  let cancel: (() => void) | undefined;
  let nodes: readonly string[] = [];
  const absent = (): string[] => [...term.shared.sessions.keys()].filter((client) => !nodes.includes(client));

  const sweep = async (): Promise<void> => {
    const { memos, tick } = term.shared;
    const due = [...memos].filter(([, { root, until }]) => root !== undefined && until <= tick).values();
    const release = async (): Promise<void> => {
      for (const [memo, { root = '' }] of due) {
        const [ref, id] = unpack(env.codec, root) as [GroupRef<Control>, number];
        const [reply] = await ask(ref, { $object: 'has', id }, { replies: 'one' }).catch(() => []);
        if (coordinator.isOver) return;
        if (reply?.value === false) coordinator.stageForShard(['release', memo]);
      }
    };
    coordinator.stageForShard(['tick', ...absent()]);
    await Promise.allSettled(Array.from({ length: questionsMax }, release));
    cancel = undefined;
    wake();
  };
  const wake = (): void => {
    const { memos, receipts } = term.shared;
    if (cancel || coordinator.isOver || memos.size + (receipts?.bytes ?? 0) + absent().length === 0) return;
    cancel = env.after(tickMillis, () => void sweep());
  };
  const following = domain(env.system).views.subscribe((view) => {
    nodes = view.nodes.map(({ id }) => id);
    wake();
  });
  term.signal.addEventListener('abort', () => (following.unsubscribe(), cancel?.()));
  return wake;
}
