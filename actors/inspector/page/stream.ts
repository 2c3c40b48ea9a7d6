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
export function listenTo(query: URLSearchParams, listener: StreamListener): () => void {
  const address = new URL(`/events?${query}`, location.href);
  let isOver = false;
  let close = openSocket();

  function openSocket(): () => void {
    const url = new URL(address);
    url.protocol = address.protocol.replace('http', 'ws');
    const socket = new WebSocket(url);
    socket.addEventListener('open', () => {
      isSocketKnown = true;
      listener.opened();
    });
    socket.addEventListener('message', ({ data }) => {
      const [event, value] = JSON.parse(data as string) as [string, unknown];
      if (!isOver) listener.told(event, value);
    });
    socket.addEventListener('close', () => {
      if (isOver) return;
      if (!isSocketKnown) {
        close = openSource();
        return;
      }
      listener.lost();
      const timer = setTimeout(() => (close = openSocket()), retryMillis);
      close = () => clearTimeout(timer);
    });
    return () => socket.close();
  }

  function openSource(): () => void {
    const source = new EventSource(address);
    source.addEventListener('open', listener.opened);
    source.addEventListener('error', listener.lost);
    for (const event of events) {
      source.addEventListener(event, ({ data }) => listener.told(event, JSON.parse(data as string)));
    }
    return () => source.close();
  }

  return () => {
    isOver = true;
    close();
  };
}
