/**
 * Receives the events of the server through a WebSocket. If a proxy lets none through, they arrive as server-sent
 * events. Those share the browser's six connections to a server with everything else, for all tabs together.
 */
import { tokenHeader, tokenProtocols } from './asking.js';

/** Callbacks for the state of the stream and for its events. */
export interface StreamListener {
  readonly opened: () => void;
  /** The connection is lost; the stream opens a new one by itself. */
  readonly lost: () => void;
  readonly told: (event: string, data: unknown) => void;
}

/** Time before a lost stream is opened again, in milliseconds. */
const retryMillis = 1000;

/**
 * True once a WebSocket was open. Then a lost connection means that the server is away, not that a proxy is in between.
 */
let isSocketKnown = false;

/** Listens to the events for this query until the result is called. */
export function listenTo(query: URLSearchParams, listener: StreamListener): () => void {
  const address = new URL(`/events?${query}`, location.href).href;
  const socket = new WebSocket(address.replace('http', 'ws'), tokenProtocols());
  let close = (): void => socket.close();
  const retry = (): void => {
    listener.lost();
    const timer = setTimeout(() => (close = listenTo(query, listener)), retryMillis);
    close = () => clearTimeout(timer);
  };
  socket.onopen = () => {
    isSocketKnown = true;
    listener.opened();
  };
  socket.onmessage = ({ data }) => listener.told(...(JSON.parse(data as string) as [string, unknown]));
  socket.onclose = () => {
    if (isSocketKnown) return retry();
    const reading = new AbortController();
    close = () => reading.abort();
    const ended = (): void => void (reading.signal.aborted || retry());
    readEvents(address, reading.signal, listener).then(ended, ended);
  };
  return () => {
    socket.onclose = null;
    close();
  };
}

/** Reads server-sent events until they end. An `EventSource` could show the token only in its address, which proxies log. */
async function readEvents(address: string, signal: AbortSignal, { opened, told }: StreamListener): Promise<void> {
  const { ok, body } = await fetch(address, { headers: tokenHeader(), signal });
  if (!ok || !body) return;
  opened();
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const blocks = (rest + read.value).split('\n\n');
    rest = blocks.pop() ?? '';
    for (const block of blocks) {
      const [, event, data] = /^event: (\w+)\ndata: (.*)$/s.exec(block) ?? [];
      if (event && data) told(event, JSON.parse(data));
    }
  }
}
