/** Removes the answers that nobody can ask for any more (rule B5). A shard without such answers runs no timer. */
import { ask, domain, type GroupRef } from '../index.js';
import type { Packed } from '../common/packing.js';
import type { Coordinator } from './coordinator.js';
import { dependentsIn } from './replica/codec.js';
import { type Control, tickMillis } from './replica/records.js';

/** So many questions about dependents are under way at a time. */
const questionsMax = 64;

/** The sweeps of one term. */
export class Sweeper {
  #cancel: (() => void) | undefined;
  #nodes: readonly string[] = [];

  constructor(private readonly coordinator: Coordinator) {
    const following = domain(coordinator.env.system).views.subscribe((view) => {
      this.#nodes = view.nodes.map(({ id }) => id);
      this.wake();
    });
    coordinator.term.signal.addEventListener('abort', () => {
      following.unsubscribe();
      this.#cancel?.();
    });
  }

  /** Asks for a sweep, if there is anything to sweep. */
  wake(): void {
    const { env, term, isOver } = this.coordinator;
    if (this.#cancel || isOver) return;
    const { memos, receipts, journals } = term.shared;
    if (memos.size + (receipts?.bytes ?? 0) + (journals?.size ?? 0) + this.#absent.length === 0) return;
    this.#cancel = env.after(tickMillis, () => void this.#sweep());
  }

  /** The nodes that have a session and have left. */
  get #absent(): string[] {
    return [...this.coordinator.term.shared.sessions.keys()].filter((client) => !this.#nodes.includes(client));
  }

  async #sweep(): Promise<void> {
    const { coordinator } = this;
    const { memos, tick } = coordinator.term.shared;
    const due = [...memos].filter(([, { root, until }]) => root !== undefined && until <= tick).values();
    const release = async (): Promise<void> => {
      for (const [id, memo] of due) {
        const isNeeded = await this.#hasDependent(memo.root ?? '');
        if (coordinator.isOver) return;
        if (!isNeeded && memos.get(id) === memo) coordinator.stageForShard({ kind: 'release', id });
      }
    };
    coordinator.stageForShard({ kind: 'tick', absent: this.#absent });
    await Promise.allSettled(Array.from({ length: questionsMax }, release));
    this.#cancel = undefined;
    this.wake();
  }

  /** A dependent that does not answer may come back. */
  async #hasDependent(root: Packed): Promise<boolean> {
    for (const { ref, id } of dependentsIn(this.coordinator.env.codec, root)) {
      const [reply] = await ask(ref as GroupRef<Control>, { $object: 'has', id }, { replies: 'one' }).catch(() => []);
      if (reply?.value !== false) return true;
    }
    return false;
  }
}
