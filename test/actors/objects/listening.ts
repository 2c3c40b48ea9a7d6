/** A listener that keeps what it is told. */
import { listen, type Listening } from '../../../actors/objects/index.js';

/** `heard` has 'start', the events, 'gap', and at last 'end' or an error's name. `cursors` has one for all but that. */
export interface Heard {
  readonly heard: unknown[];
  readonly cursors: string[];
  readonly handle: Listening;
}

/** Listens to an object. */
export function hear(ref: Parameters<typeof listen>[0], after?: string): Heard {
  const heard: unknown[] = [];
  const cursors: string[] = [];
  const note = (what: unknown, cursor: string): void => {
    heard.push(what);
    cursors.push(cursor);
  };
  const handle = listen(ref, {
    after,
    start: (cursor) => note('start', cursor),
    next: (item, cursor) => note(item.kind === 'gap' ? 'gap' : item.event, cursor),
    end: (error) => heard.push(error?.name ?? 'end'),
  });
  return { heard, cursors, handle };
}
