/** The workload as a process. It takes one command a line, and answers each with an event of that name. */
import { openSync, writeSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { groups, leaveDomain, type TransportFactory, udpMulticast } from '../../../../actors/index.js';
import { monotonic } from '../../../harness/waiting.js';
import { Workload } from './workload.js';

const [domain = '', name = '', seed = '', folder = '', cap = ''] = process.argv.slice(2);

/** Set while the cable is pulled: datagrams are lost, and the bytes of streams wait here. */
let held: (() => void)[] | undefined;
const pass = (deliver: () => void) => void (held?.push(deliver) ?? deliver());

const transport: TransportFactory = async (...[domainName, handlers, ...rest]) => {
  const datagram: typeof handlers.datagram = (bytes, from) => void (held ?? handlers.datagram(bytes, from));
  const stream: typeof handlers.stream = (bytes, from) =>
    pass(handlers.stream.bind(handlers, Uint8Array.from(bytes), from));
  const real = await udpMulticast()(domainName, { ...handlers, datagram, stream }, ...rest);
  const [multicast, unicast, write] = [real.multicast.bind(real), real.unicast.bind(real), real.stream.bind(real)];
  real.multicast = (bytes) => !held && multicast(bytes);
  real.unicast = (to, bytes) => void (held ?? unicast(to, bytes));
  real.stream = (to, bytes) => pass(write.bind(null, to, Uint8Array.from(bytes)));
  return real;
};

const system = start(
  groups({ domain, name, transport, insecure: true, quorum: 'majority', directory: path.join(folder, 'data') }),
);
const file = openSync(path.join(folder, `${seed}.jsonl`), 'a');
const workload = new Workload(system, {
  seed: Number(seed),
  replica: name !== 'client',
  durable: true,
  pace: 500,
  cap: Number(cap),
  block: (millis) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis),
  crash: () => void process.kill(process.pid, 'SIGKILL'),
  clock: monotonic,
  write: (fact) => writeSync(file, `${JSON.stringify(fact)}\n`),
});

const commands = {
  progress: () => workload.progress(),
  rest: () => workload.rest(),
  conclude: () => workload.conclude(),
  compute: () => workload.compute(),
  poison: () => void workload.poison(),
  cure: () => workload.cure(),
  fill: () => workload.fill(),
  leave: () => leaveDomain(system),
  cut: () => void (held = []),
  heal() {
    for (const deliver of held ?? []) deliver();
    held = undefined;
  },
};

/** What a process can be told. */
export type Command = keyof typeof commands;

for await (const event of createInterface({ input: process.stdin })) {
  await commands[event as Command]();
  console.log(JSON.stringify({ event }));
}
process.exit();
