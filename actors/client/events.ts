/** Reads the server-sent events that a gateway writes: each field stands on one line, which ends with LF. */

/** One event. */
export interface ServerEvent {
  event?: string;
  id?: string;
  data?: string;
}

/** Returns a function that takes the next bytes, and returns the events that they complete. */
export function eventReader(): (bytes: Uint8Array) => ServerEvent[] {
  const decoder = new TextDecoder();
  let [rest, open] = ['', {} as ServerEvent];
  return (bytes) => {
    const [events, lines] = [[] as ServerEvent[], decoder.decode(bytes, { stream: true }).split('\n')];
    lines[0] = rest + (lines[0] ?? '');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const [, field, value = ''] = /^(event|id|data): ?(.*)$/s.exec(line) ?? [];
      if (field) open[field as keyof ServerEvent] = value;
      if (line !== '') continue;
      if (open.data !== undefined) events.push(open);
      open = {};
    }
    return events;
  };
}
