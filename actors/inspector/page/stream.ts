/**
 * Receives the events of the server through a WebSocket. If a proxy lets none through, they arrive as server-sent
 * events. Those share the browser's six connections to a server with everything else, for all tabs together.
 */

/** Callbacks for the state of the stream and for its events. */
export interface StreamListener {
  readonly opened: () => void;
  /** The connection is lost; the stream opens a new one by itself. */
  readonly lost: () => void;
  readonly told: (event: string, data: unknown) => void;
}

/** The names of the events. Server-sent events need a listener for each name. */
const events = ['snapshot', 'rates', 'records'];
/** Time before a lost stream is opened again, in milliseconds. */
const retryMillis = 1000;

/**
 * True once a WebSocket was open. Then a lost connection means that the server is away, not that a proxy is in between.
 */
let isSocketKnown = false;

/** Listens to the events for this query until the result is called. */
export function listenTo(query: URLSearchParams, { opened, lost, told }: StreamListener): () => void {
  const address = new URL(`/events?${query}`, location.href).href;
  const socket = new WebSocket(address.replace('http', 'ws'));
  let close = (): void => socket.close();
  socket.onopen = () => {
    isSocketKnown = true;
    opened();
  };
  socket.onmessage = ({ data }) => told(...(JSON.parse(data as string) as [string, unknown]));
  socket.onclose = () => {
    if (isSocketKnown) {
      lost();
      const timer = setTimeout(() => (close = listenTo(query, { opened, lost, told })), retryMillis);
      close = () => clearTimeout(timer);
    } else {
      const source = Object.assign(new EventSource(address), { onopen: opened, onerror: lost });
      for (const event of events) source.addEventListener(event, ({ data }) => told(event, JSON.parse(data as string)));
      close = () => source.close();
    }
  };
  return () => {
    socket.onclose = null;
    close();
  };
}
