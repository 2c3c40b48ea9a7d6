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

/** Returns a function that takes the next piece, and returns the events that it completes. */
export function eventReader(): (chunk: Chunk) => ServerEvent[] {
  const decoder = new TextDecoder();
  let rest = '';
  let open: ServerEvent | undefined;
  return (chunk) => {
    const events: ServerEvent[] = [];
    const lines = (typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true })).split('\n');
    lines[0] = rest + (lines[0] as string);
    rest = lines.pop() as string;
    for (const line of lines) {
      const field = /^(event|id|data): ?/.exec(line);
      if (field) (open ??= {})[field[1] as keyof ServerEvent] = line.slice(field[0].length);
      if (line !== '') continue;
      if (open?.data !== undefined) events.push(open);
      open = undefined;
    }
    return events;
  };
}

/** True if an answer has this media type. */
export function hasType(response: Response, type: string): boolean | undefined {
  return response.headers.get('content-type')?.startsWith(type);
}

/** Gives `take` each event, until the body or the attempt ends. If `take` throws, the attempt ends. */
export async function readEvents(
  body: ReadableStream<Chunk> | null,
  attempt: Attempt,
  take: (event: ServerEvent) => void,
  tabs?: { prolong(): void },
): Promise<void> {
  const reader = (body as ReadableStream<Chunk>).getReader();
  const eventsIn = eventReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    attempt.hear();
    try {
      tabs?.prolong();
      for (const event of eventsIn(chunk.value)) if (!attempt.isOver) take(event);
    } catch {
      attempt.end();
    }
  }
}
