/** Reads the server-sent events that a gateway writes: each field stands on one line, which ends with LF. */
import type { Attempt } from './attempt.js';

/** One event. */
export interface ServerEvent {
  event?: string;
  id?: string;
  data?: string;
}

/** A piece of a stream. */
export type Chunk = Uint8Array | string;

/** A quicker way to the bytes of one body: see tap.ts. */
export interface Tap {
  /** Options for `fetch`. */
  readonly init: object;
  /** Once the body has given all that it got, `reader` gets the further bytes. Not for a compressed body. */
  noteRead(length: number, reader: (bytes: Uint8Array) => void): void;
}

/** The key of the global function that makes taps, where there is one. */
export const tapKey: unique symbol = Symbol.for('nact-groups.tap');

/** For whole lines. A decoder that keeps a state is much slower. */
let stateless: InstanceType<typeof TextDecoder> | undefined;

/** Returns a function that takes the next piece, and returns the events that it completes. */
export function eventReader(): (chunk: Chunk) => ServerEvent[] {
  let decoder: typeof stateless;
  let rest = '';
  let open: ServerEvent = {};
  const decode = (bytes: Uint8Array): string => {
    if (!decoder && bytes.at(-1) === 10) return (stateless ??= new TextDecoder()).decode(bytes);
    return (decoder ??= new TextDecoder()).decode(bytes, { stream: true });
  };
  return (chunk) => {
    const events: ServerEvent[] = [];
    const lines = (typeof chunk === 'string' ? chunk : decode(chunk)).split('\n');
    lines[0] = rest + (lines[0] as string);
    rest = lines.pop() as string;
    for (const line of lines) {
      if (line.startsWith('data: ')) open.data = line.slice(6);
      else if (line.startsWith('id: ')) open.id = line.slice(4);
      else if (line.startsWith('event: ')) open.event = line.slice(7);
      if (line !== '') continue;
      if (open.data !== undefined) events.push(open);
      open = {};
    }
    return events;
  };
}

/** True if an answer has this media type. */
export function hasType(response: Response, type: string): boolean | undefined {
  return response.headers.get('content-type')?.startsWith(type);
}

/** Gives `take` the events of each piece, until the body or the attempt ends. If `take` throws, the attempt ends. */
export async function readEvents(
  body: ReadableStream<Chunk> | null,
  attempt: Attempt,
  take: (events: ServerEvent[]) => void,
  tap?: Tap,
): Promise<void> {
  const reader = (body as ReadableStream<Chunk>).getReader();
  const eventsIn = eventReader();
  const read = (chunk: Chunk): void => {
    attempt.hear();
    try {
      take(eventsIn(chunk));
    } catch {
      attempt.end();
    }
  };
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    read(chunk.value);
    tap?.noteRead(chunk.value.length, read);
  }
}
