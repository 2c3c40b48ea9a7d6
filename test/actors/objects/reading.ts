/** Readers of progress. Each notes a value as it is, and a restart or gap by that word. */
import type { Caller, Progress } from '../../../actors/objects/index.js';

function noteOf(item: Progress<unknown>): unknown {
  return item.kind === 'value' ? item.value : item.kind;
}

/** Loops over a call whose type hides that it streams. */
export async function itemsOf(call: Promise<unknown>, items: unknown[] = []): Promise<unknown[]> {
  for await (const item of call as unknown as AsyncIterable<Progress<unknown>>) items.push(noteOf(item));
  return items;
}

/** A client outside the domain, which keeps its cursor from try to try. */
export class Page {
  readonly items: unknown[] = [];
  #tries = 0;

  constructor(
    private readonly idempotencyKey = 'key',
    public cursor?: string,
  ) {}

  /** The options for the next try. The page hears no more of earlier ones. */
  next(user = 'ann'): Caller {
    const own = ++this.#tries;
    return {
      user: { id: user },
      idempotencyKey: this.idempotencyKey,
      isRepetition: own > 1,
      progressAfter: this.cursor,
      onProgress: (item, cursor) => {
        if (own !== this.#tries) return;
        this.items.push(/^[\w.-]{1,64}$/.test(cursor) ? noteOf(item) : 'bad cursor');
        this.cursor = cursor;
      },
    };
  }
}
