/** A replica that sends numbered messages without a pause, in a worker thread or in a process. */
import { parentPort } from 'node:worker_threads';
import { start } from 'nact';
import {
  groups,
  leaveDomain,
  multicast,
  read,
  spawnReplicated,
  tcp,
  type TransportFactory,
  udpMulticast,
  views,
} from '../../../actors/index.js';

/** How many messages of each sender were applied, how many were out of turn, and a hash of their order. */
interface State {
  readonly counts: Record<string, number>;
  faults: number;
  hash: number;
}

/** The answer to every order but `burst` and `leave`. */
export interface Report {
  readonly state: State;
  readonly members: number;
  /** Own messages that are stable. */
  readonly stable: number;
}

/** Shared memory stalls the thread: it sets the word to 1, and waits until the word changes. */
export type Order = 'send' | 'burst' | 'stop' | 'report' | 'leave' | Int32Array;

function apply(state: State, [from, number]: readonly [string, number, Uint8Array?]): State {
  if (number !== (state.counts[from] ?? 0)) state.faults++;
  state.counts[from] = number + 1;
  state.hash = Math.imul(state.hash ^ from.charCodeAt(0), 16_777_619) ^ number;
  return state;
}

const [domainName = '', name = '', ...seeds] = process.argv.slice(2);
/** No seeds: the default transport. The word 'udp' in their place: UDP multicast. */
function transportOf(): TransportFactory | undefined {
  if (seeds[0] === 'udp') return udpMulticast();
  return seeds.length > 0 ? tcp({ listen: seeds['ab'.indexOf(name)] ?? '127.0.0.1:0', seeds }) : undefined;
}
// only the first may bootstrap the domain: on a busy machine the others can take longer than that to hear it
const discovery = name === 'a' ? 50 : 60_000;
const system = start(
  groups({
    domain: domainName,
    name,
    transport: transportOf(),
    insecure: true,
    detector: { heartbeat: 1000, timeout: 60_000, discovery },
  }),
);
const ref = spawnReplicated(system, apply, 'numbers', { initialState: { counts: {}, faults: 0, hash: 0 } });
let [members, sent, stable, isSending] = [0, 0, 0, false];
let sending = Promise.resolve();
views(ref).subscribe((view) => (members = view.members.length));

async function send(): Promise<void> {
  while (isSending) {
    multicast(ref, [name, sent++]);
    const number = sent++;
    await multicast(ref, [name, number], { uniform: true }).stable;
    stable = number + 1;
  }
}

async function carryOutOrder(order: Order): Promise<void> {
  if (order === 'leave') return leaveDomain(system).then(() => parentPort?.postMessage(null));
  if (order === 'burst') {
    for (let i = 0; i < 100; i++) multicast(ref, [name, sent++, new Uint8Array(100_000)]);
    return void setImmediate(() => parentPort?.postMessage(null));
  }
  if (order === 'send') {
    isSending = true;
    sending = send();
  } else if (order === 'stop') {
    isSending = false;
    await sending;
  } else if (order !== 'report') {
    Atomics.store(order, 0, 1);
    Atomics.wait(order, 0, 1);
  }
  const state = await read(ref, (held) => structuredClone(held), { linearizable: order === 'stop' });
  const report: Report = { state, members, stable };
  if (parentPort) parentPort.postMessage(report);
  else process.send?.(report);
}

(parentPort ?? process).on('message', (order: Order) => void carryOutOrder(order));
process.once('disconnect', () => process.exit());
