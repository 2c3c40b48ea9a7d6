/**
 * The library in one process of several: a plain member of a group that multicasts and counts the messages that its
 * function receives. It contains only code that a user would write too.
 *
 * The sender keeps pace by the promise `accepted` of its receipts. It takes one receipt for each step of some kilobytes
 * and awaits it some steps later. So flow control always has messages waiting, and there is no promise for each
 * message. A `dispatch` has no receipt; there the last message of each step is a `multicast`.
 */
import { createHash } from 'node:crypto';
import { dispatch, start } from 'nact';
import {
  domain as domainOf,
  groups,
  leaveDomain,
  multicast,
  ready,
  spawnMember,
  tcp,
  udpMulticast,
} from '../actors/index.js';
import type { GroupRef, Receipt } from '../actors/index.js';
import type { Load } from './child.js';
import { serve } from './child.js';
import { createChanges, createTaker } from './objects.js';
import type { Change } from './objects.js';
import { createTally, take, writeMessage } from './payload.js';
import type { Tally } from './payload.js';
import { sendersOf } from './plan.js';
import type { GroupsContender, Point } from './plan.js';
import type { Assignment } from './protocol.js';
import { sum } from './statistics.js';

/** The bytes that are sent for each receipt that is awaited. */
const stepBytes = 32 * 1024;
const stepMessagesMax = 256;
const stepDispatchesMin = 4;
/** Steps sent ahead of the awaited one: more than flow control accepts at a time. */
const stepsAheadMax = 32;
const stepsAheadMin = 4;
const aheadBytes = 4 * 1024 * 1024;
/** Retransmissions take time; before this limit no message counts as lost. */
const quietMillis = 5000;

type Message = Uint8Array | Change;

async function open({ contender, point, index, domain, address, port }: Assignment): Promise<Load> {
  if (contender.kind !== 'groups') throw new Error(`'${contender.kind}' is no member of a group`);
  const isTcp = contender.transport === 'tcp';
  // the first process is ready before the others start, and serves as their seed
  const seeds = [`127.0.0.1:${port}`];
  const transport = isTcp
    ? tcp({ listen: index === 0 ? `127.0.0.1:${port}` : '127.0.0.1:0', seeds })
    : udpMulticast({ address, port });
  const { keyed } = contender;
  const key = keyed
    ? { key: createHash('sha256').update(domain).digest(), rekey: keyed === 'rekey' }
    : { insecure: true };
  // on a busy machine, a sender's first burst can outlast the default timeout
  const detector = { timeout: 20_000 };
  const system = start(
    { name: `bench-${index}` },
    groups({ domain, name: `member-${index}`, transport, detector, ...key }),
  );
  await ready(system);
  // a member delivers its own messages too
  const tally = createTally(point.members, point.bytes, -1);
  let full: () => void = () => undefined;
  const whenFull = new Promise<void>((resolve) => {
    full = resolve;
  });
  const ref = spawnMember(
    system,
    point.values === 'objects' ? createObjectsFunction(point.members) : takeBytes,
    'bench',
    {
      initialState: tally,
      order: contender.order === 'uniform' ? 'total' : contender.order,
      onView(_state, view) {
        if (view.members.length === point.members) full();
      },
    },
  );
  const sender = createSender(ref, contender, point, index);
  const isSender = sendersOf(point).includes(index);
  return {
    description: isTcp ? `TCP from 127.0.0.1:${port}` : `multicast ${address}:${port}`,
    tally,
    quietMillis,
    full: whenFull,
    start() {
      if (isSender) sender.start();
    },
    stop: () => sender.stop(),
    sent() {
      const counters = domainOf(system).statistics();
      return {
        datagrams: counters['packetsOut'] ?? NaN,
        bytes: counters['bytesOut'] ?? NaN,
        withoutData: counters['packetsWithoutDataOut'] ?? NaN,
        acks: counters['acksOut'] ?? NaN,
        payloadBytes: counters['payloadBytesOut'] ?? NaN,
      };
    },
    progress: () => sum(tally.delivered),
    // a process ends at once; a thread that ends while datagrams arrive can make Node.js 20 abort
    close: () => (contender.transport === 'threads' ? leaveDomain(system) : undefined),
  };
}

function takeBytes(tally: Tally, message: Message): Tally {
  // a message of another kind has no length, and so counts as damaged
  take(tally, message as Uint8Array, 0, (message as Uint8Array).length);
  return tally;
}

function createObjectsFunction(members: number): (tally: Tally, message: Message) => Tally {
  const takeChange = createTaker(members);
  return (tally, message) => {
    takeChange(tally, message as Change);
    return tally;
  };
}

/**
 * Creates messages by number. Messages of bytes reuse the same memory, because `multicast` has encoded them when it
 * returns.
 */
function createMessages({ values, bytes }: Point, index: number): (number: number) => Message {
  if (values === 'objects') return createChanges(index);
  const message = new Uint8Array(bytes);
  return (number) => {
    writeMessage(message, 0, bytes, index, number);
    return message;
  };
}

/** Sends as fast as flow control allows. */
function createSender(ref: GroupRef<Message, Tally>, { order, through }: GroupsContender, point: Point, index: number) {
  const messageOf = createMessages(point, index);
  const options = order === 'uniform' ? ({ order: 'total', uniform: true } as const) : { order };
  const isDispatch = through === 'dispatch';
  const stepMessages = Math.max(
    isDispatch ? stepDispatchesMin : 1,
    Math.min(stepMessagesMax, Math.floor(stepBytes / point.bytes)),
  );
  const stepsAhead = Math.max(
    stepsAheadMin,
    Math.min(stepsAheadMax, Math.floor(aheadBytes / (stepMessages * point.bytes))),
  );
  const ahead: Promise<void>[] = [];
  let next = 0;
  let first = 0;
  let running = false;

  async function run(): Promise<void> {
    while (running) {
      let receipt: Receipt | undefined;
      for (let left = stepMessages; left > 0; left--) {
        const message = messageOf(next++);
        if (isDispatch && left > 1) dispatch(ref, message);
        else receipt = multicast(ref, message, options);
      }
      if (receipt) ahead.push(receipt.accepted);
      if (ahead.length > stepsAhead) await ahead.shift();
    }
    await Promise.all(ahead.splice(0));
  }

  return {
    start(): void {
      first = next;
      running = true;
      // a rejection ends the measurement: the process reports unhandled ones
      void run();
    },
    stop(): number {
      running = false;
      return next - first;
    },
  };
}

void serve(open);
