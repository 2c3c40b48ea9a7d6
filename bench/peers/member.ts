/**
 * Another system, in one process of several: its client sends, and the client's own callback counts what arrives.
 *
 * The first process starts the system's server, if it has one, and adds the server's CPU time to its own. A process
 * that only sends does not subscribe to its messages. This spares other systems work that the library's senders do, as
 * they deliver their own messages too. Before the measurement, senders send greetings until every receiver has heard
 * each of them, because some systems lose messages until a subscription is complete.
 */
import type { Load } from '../child.js';
import { serve } from '../child.js';
import { createTally, numberAt, take } from '../payload.js';
import { sendersOf } from '../plan.js';
import type { Assignment, Traffic } from '../protocol.js';
import { sum } from '../statistics.js';
import { isJGroups, type JGroupsName, type PeerName } from './catalogue.js';
import type { Channel, Setting } from './channel.js';
import { openNats } from './nats.js';
import { openAcknowledger, openSender } from './pace.js';
import { openPubSub, openStreams } from './redis.js';
import { startServer } from './server.js';
import { openZeroMq } from './zeromq.js';

const clients: Readonly<Record<Exclude<PeerName, 'corosync' | JGroupsName>, (setting: Setting) => Promise<Channel>>> = {
  'redis-pubsub': openPubSub,
  'redis-streams': openStreams,
  nats: openNats,
  zeromq: openZeroMq,
};

const helloMillis = 20;
const quietMillis = 2000;
/** The traffic of clients and servers is not counted. */
const unknown: Traffic = { datagrams: NaN, bytes: NaN, withoutData: NaN, acks: NaN, payloadBytes: NaN };

/** Ends the measurement after an error outside of the benchmark's own calls. */
function fail(error: unknown): void {
  // let the callback that found it return first
  queueMicrotask(() => {
    throw error instanceof Error ? error : new Error(String(error));
  });
}

async function open(assignment: Assignment): Promise<Load> {
  const { contender, point, index, port } = assignment;
  if (contender.kind !== 'peer' || contender.peer === 'corosync' || isJGroups(contender.peer))
    throw new Error('no peer with a client for Node.js');
  const server = index === 0 ? await startServer(contender.peer, port, fail) : null;
  const senders = sendersOf(point);
  const isSender = senders.includes(index);
  const receives = !isSender || point.senders === 'all';
  const tally = createTally(point.members, point.bytes, receives ? -1 : index);
  const acknowledger = await openAcknowledger(assignment);
  const missed = new Set(receives ? senders : []);
  let full: () => void = () => undefined;
  const whenFull = new Promise<void>((resolve) => (full = resolve));
  if (missed.size === 0) full();

  const channel = await clients[contender.peer]({
    modules: contender.modules,
    port,
    index,
    senders,
    receives,
    onError: fail,
    onMessage(message) {
      if (message.length === 1) {
        if (missed.delete(message[0] as number) && missed.size === 0) full();
        return;
      }
      const sender = take(tally, message, 0, message.length);
      if (sender >= 0) acknowledger.took(sender, numberAt(message, 0));
    },
  });
  const sender = await openSender(assignment, (message) => channel.publish(message), fail);
  const hello = isSender ? setInterval(() => void channel.publish(Buffer.of(index)), helloMillis) : undefined;
  return {
    description: channel.description,
    tally,
    quietMillis,
    full: whenFull,
    start(window) {
      clearInterval(hello);
      acknowledger.start(window);
      sender.start(window);
    },
    stop: () => sender.stop(),
    sent: () => unknown,
    otherCpuSeconds: () => server?.cpuSeconds() ?? 0,
    progress: () => (isSender && !receives ? sender.messages() : sum(tally.delivered)),
    close: () => server?.stop(),
  };
}

void serve(open);
