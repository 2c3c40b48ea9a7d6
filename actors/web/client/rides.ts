/**
 * A *ride* is a stream without a connection. Its tab requests it as any other, with its own credentials. The gateways write
 * its text into the stream of another tab, the *carrier*. That passes it on over a channel which only these two tabs know.
 * The rider answers each piece with true, and says false when it goes.
 */
import type { Chunk } from './events.js';
import { randomId } from './serials.js';

type Channel = InstanceType<typeof BroadcastChannel>;

/** A rider that answers nothing for so many milliseconds has crashed, or is frozen. */
const answerMillis = 2500;

/** What a request adds to its query to ride on this carrier, and the text that then comes. */
export function rideOn(via: string, signal: AbortSignal): { query: string; body: ReadableStream<Chunk> } {
  const id = randomId();
  return { query: `&via=${via}&ride=${id}`, body: bodyOfRide(id, signal) };
}

/** The text of a ride, until it ends or the signal aborts. */
export function bodyOfRide(id: string, signal: AbortSignal): ReadableStream<Chunk> {
  const channel = new BroadcastChannel(id);
  return new ReadableStream<Chunk>({
    start(body) {
      channel.onmessage = ({ data }: { data: string | null }) => {
        if (data === null) return body.close();
        body.enqueue(data);
        channel.postMessage(true);
      };
      signal.addEventListener('abort', () => {
        channel.postMessage(false);
        channel.close();
        body.error();
      });
    },
  });
}

/** Returns a function that passes a ride's piece on, or with null its end. `dismiss` learns of a rider that has gone. */
export function carrierOf(signal: AbortSignal, dismiss: (id: string) => void): (id: string, text: unknown) => void {
  const riders = new Map<string, { readonly channel: Channel; dueAt: number }>();
  signal.addEventListener('abort', () => riders.forEach(({ channel }) => channel.close()));
  return (id, text) => {
    const rider = riders.get(id) ?? { channel: new BroadcastChannel(id), dueAt: 0 };
    const note = (isThere: boolean): void => {
      rider.dueAt = isThere ? 0 : Infinity;
      if (!isThere) dismiss(id);
    };
    riders.set(id, rider);
    rider.channel.onmessage = (message) => note((message as { data: boolean }).data);
    rider.channel.postMessage(text);
    rider.dueAt ||= performance.now() + answerMillis;
    if (text === null) {
      rider.channel.close();
      riders.delete(id);
    } else if (performance.now() > rider.dueAt) note(false);
  };
}
