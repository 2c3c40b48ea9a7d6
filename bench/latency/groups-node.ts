/**
 * The library in one process of several: a plain member of a group that notes the messages it receives, and a member of
 * another group that replies. Each multicast names its order.
 */
import { start } from 'nact';
import { ask, flush, groups, multicast, ready, spawnMember, udpMulticast, views } from '../../actors/index.js';
import type { Context, GroupRef, MulticastOptions, Receipt } from '../../actors/index.js';
import { micros } from '../clock.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import type { Contender } from './contenders.js';
import { stamp } from './messages.js';
import { createPeer } from './peer.js';
import type { NodeAssignment } from './peer.js';

/** Duration of asking, number of questions at a time, and their size. */
export interface Asking {
  readonly millis: number;
  readonly atOnce: number;
  readonly bytes: number;
}

/** Duration, sender and message size for sending as fast as flow control allows. */
export interface Rushing {
  readonly contender: Contender;
  readonly millis: number;
  readonly bytes: number;
}

/** The times of asking. */
export interface AskTimes {
  /** Microseconds for each question. */
  readonly micros: Float32Array;
  readonly perSecond: number;
  /** Questions without replies from all members. */
  readonly incomplete: number;
}

const { index, members, domain, address, port } = assignmentOf<NodeAssignment>();
const transport = udpMulticast({ address, port });
const system = start(
  { name: `bench-${index}` },
  groups({ domain, name: `member-${index}`, transport, insecure: true }),
);
await ready(system);

const options: Readonly<Record<Contender['order'], MulticastOptions>> = {
  raw: {},
  fifo: { order: 'fifo' },
  causal: { order: 'causal' },
  total: { order: 'total' },
  uniform: { order: 'total', uniform: true },
};
const put = (message: Uint8Array, { order }: Contender) => multicast(timed, message, options[order]);
const peer = createPeer(put);
const timed = spawnMember(system, (state: null, message: Uint8Array) => (peer.got(message, micros()), state), 'timed', {
  initialState: null,
});
const asked = spawnMember(
  system,
  (state: null, message: Uint8Array, ctx: Context<Uint8Array, Uint8Array>) => (ctx.reply(message), state),
  'asked',
  { initialState: null },
);

function isFull(ref: GroupRef<never, null>): Promise<void> {
  return new Promise((resolve) => {
    views(ref).subscribe((view) => view.members.length === members && resolve());
  });
}

/** Messages for each receipt that is awaited, and number of such steps sent ahead of the awaited one. */
const stepMessages = 64;
const stepsAhead = 32;

/** Sends at full speed. Returns the accepted messages a second. They do not count in a trial. */
async function rush({ contender, millis, bytes }: Rushing): Promise<number> {
  const message = new Uint8Array(bytes);
  const ahead: Promise<void>[] = [];
  const from = micros();
  let sent = 0;
  while (micros() - from < millis * 1000) {
    let receipt: Receipt | undefined;
    for (let i = 0; i < stepMessages; i++) {
      stamp(message, 0, sent++);
      receipt = put(message, contender);
    }
    if (receipt) ahead.push(receipt.accepted);
    if (ahead.length > stepsAhead) await ahead.shift();
  }
  await Promise.all(ahead);
  const taken = micros() - from;
  await flush(timed);
  return (1e6 * sent) / taken;
}

async function askAll({ millis, atOnce, bytes }: Asking): Promise<AskTimes> {
  const message = new Uint8Array(bytes).fill(7);
  const times: number[] = [];
  let incomplete = 0;
  const from = micros();
  const until = from + millis * 1000;
  async function caller(): Promise<void> {
    for (let now = micros(); now < until; now = micros()) {
      const { length } = await ask(asked, message, { replies: 'all' });
      times.push(micros() - now);
      if (length < members) incomplete += 1;
    }
  }
  await Promise.all(Array.from({ length: atOnce }, caller));
  return { micros: Float32Array.from(times), perSecond: (1e6 * times.length) / (micros() - from), incomplete };
}

const served = {
  ...peer.served,
  /** Resolves when this process sees all members in both groups. */
  ready: (_: null): Promise<unknown> => Promise.all([isFull(timed), isFull(asked)]),
  rush,
  ask: askAll,
};

/** The functions that this process serves. */
export type GroupsNode = typeof served;

serve(served);
