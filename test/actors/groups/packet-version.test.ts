/** V1 to V4: a process with another packet version is refused with the remedy, and the domain goes on. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import type * as library from '../../../actors/index.js';
import { DomainRefused, groups, type GroupsOptions, leaveDomain, memory, memoryHub } from '../../../actors/index.js';
import { multicast, read, ready, spawnReplicated, tcp, udpMulticast } from '../../../actors/index.js';
import { resolveOptions } from '../../../actors/groups/host/options/options.js';
import { nats } from '../../../actors/nats.js';
import { hasWaited } from '../../../lib/membership/other-versions.js';
import { packetVersion } from '../../../lib/wire/packet.js';
import type { TransportFactory } from '../../../transport/transport.js';
import { runCli } from '../../harness/commands.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { load, needing } from '../../system/processes/release.js';
import { startNats, whyNoNats } from '../../transport/nats/server.js';

type Options = Partial<GroupsOptions>;

const next = packetVersion + 1;
const refusal = {
  instanceOf: DomainRefused,
  message: new RegExp(`packet version ${next}, and this node has ${packetVersion}\\..*stop all processes`),
};

/** Swaps this version and the next in a packet. */
function swapped(packet: Uint8Array): Uint8Array {
  return Uint8Array.from(packet).fill(packet[2] === next ? packetVersion : next, 2, 3);
}

/** The nodes on such a transport and all others take each other for nodes of the next version. */
function ofOtherVersion(factory: TransportFactory): TransportFactory {
  return async (domain, handlers, ...rest) => {
    const transport = await factory(
      domain,
      {
        ...handlers,
        datagram: (bytes, from) => handlers.datagram(swapped(bytes), from),
        stream: (bytes, from) => handlers.stream(swapped(bytes), from),
      },
      ...rest,
    );
    const [toAll, toOne, onStream] = [
      transport.multicast.bind(transport),
      transport.unicast.bind(transport),
      transport.stream.bind(transport),
    ];
    return Object.assign(transport, {
      multicast: (bytes: Uint8Array) => toAll(swapped(bytes)),
      unicast: (to: string, bytes: Uint8Array) => toOne(to, swapped(bytes)),
      stream: (to: string, bytes: Uint8Array) => onStream(to, swapped(bytes)),
    });
  };
}

/** Starts the nodes of one domain, each with a replicated sum. */
function domainOf(t: ExecutionContext, common: Options = {}) {
  const domain = freshDomain();
  const node = (name: string, options: Options) => {
    const { logger, lines } = rememberingLogger();
    const system = start(groups({ domain, name, logger, ...patient, ...common, ...options }));
    t.teardown(() => leaveDomain(system).catch(() => undefined));
    const sum = spawnReplicated(system, (total: number, n: number) => total + n, 'sum', { initialState: 0 });
    const add = async (n: number): Promise<number> => {
      await multicast(sum, n, { uniform: true }).delivered;
      return read(sum, (total) => total);
    };
    return { system, lines, add };
  };
  return { domain, node };
}

const byDefault = (): TransportFactory => resolveOptions({ domain: 'any' }).transport;

/** Each gives the transports of a first node and of a newcomer. */
const transports: Record<string, (t: ExecutionContext) => Promise<[TransportFactory, TransportFactory]>> = {
  'the default transport': () => Promise.resolve([byDefault(), byDefault()]),
  'UDP multicast': () => Promise.resolve([udpMulticast(), udpMulticast()]),
  async TCP() {
    const seeds = [`127.0.0.1:${await freePort()}`];
    return [tcp({ listen: seeds[0], seeds }), tcp({ listen: '127.0.0.1:0', seeds })];
  },
  async NATS(t) {
    const servers = [(await startNats(stageOf(t))).address];
    return [nats({ servers }), nats({ servers })];
  },
};
const protections = { 'no key': { insecure: true }, 'a key': { key: randomBytes(32), rekey: true } };

for (const [kind, open] of Object.entries(transports)) {
  for (const [protection, options] of Object.entries(protections)) {
    const title = `V2: a newcomer is refused over ${kind} with ${protection}, and the domain goes on`;
    const lack = kind === 'NATS' ? whyNoNats() : null;
    const course = async (t: ExecutionContext): Promise<void> => {
      const [own, other] = await open(t);
      const { node } = domainOf(t, { ...options, disposable: true });
      const first = node('a', { transport: own });
      t.is(await first.add(1), 1);
      const newcomer = node('b', { transport: ofOtherVersion(other) });
      await t.throwsAsync(ready(newcomer.system), refusal);
      t.is(hostOf(newcomer.system).domain.value, undefined);
      t.is(await first.add(1), 2);
      await eventually(() => first.lines.some((line) => /^warn .* is turned away/.test(line)), 'a warning');
    };
    if (lack) test.serial.skip(`${title} (${lack})`, course);
    else if (kind === 'NATS') secondTier.serial(title, course);
    else test.serial(title, course);
  }
}

test.serial('V3: of two newcomers, one founds the domain and the other is refused', async (t) => {
  const hub = memoryHub();
  const { node } = domainOf(t);
  const both = [node('a', { transport: memory(hub) }), node('b', { transport: ofOtherVersion(memory(hub)) })];
  const outcomes = await Promise.allSettled(both.map(({ system }) => ready(system)));
  t.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});

test.serial('V3: a voter that waits for the others stays, also if the newcomer has an earlier clock', async (t) => {
  const hub = memoryHub();
  const { folder } = stageOf(t);
  const { node } = domainOf(t, { voters: 3, detector: { ...patient.detector, timeout: 400 } });
  const voter = (name: string, transport = memory(hub)) => node(name, { transport, directory: join(folder, name) });
  const before = ['a', 'b', 'c'].map((name) => voter(name));
  await Promise.all(before.map(({ add }) => add(1)));
  await Promise.all(before.map(({ system }) => leaveDomain(system)));

  // its incarnation is the smaller one, but it comes to the network later
  const { promise: plugged, resolve: plugIn } = Promise.withResolvers<void>();
  const newcomer = voter('d', (...args) => plugged.then(() => ofOtherVersion(memory(hub))(...args)));
  const waiting = voter('a');
  await eventually(() => {
    const { core } = hostOf(waiting.system).incarnation;
    return core !== undefined && hasWaited(core.membership, core.now);
  }, 'a wait of one timeout');
  plugIn();
  await t.throwsAsync(ready(newcomer.system), refusal);
  for (const name of ['b', 'c']) voter(name);
  t.is(await waiting.add(1), 4);
});

test.serial('V3: a script that waits for a domain turns no server away, and is refused itself', async (t) => {
  const hub = memoryHub();
  const { domain, node } = domainOf(t);
  const { logger } = rememberingLogger();
  const script = start(groups({ domain, script: true, logger, transport: ofOtherVersion(memory(hub)), ...patient }));
  const refused = t.throwsAsync(ready(script), refusal);
  t.is(await node('a', { transport: memory(hub) }).add(1), 1);
  await refused;
});

test.serial('V4: two domains that run already both go on, and a newcomer joins that of its version', async (t) => {
  let isCut = true;
  const hub = memoryHub(() => ({ kind: isCut ? 'drop' : 'pass' }));
  const { node } = domainOf(t);
  const both = [node('a', { transport: memory(hub) }), node('b', { transport: ofOtherVersion(memory(hub)) })];
  await Promise.all(both.map(({ add }, i) => add(10 * i)));
  isCut = false;
  const isTold = ({ lines }: (typeof both)[0]) => lines.some((line) => line.startsWith('error another domain of this'));
  await eventually(() => both.every(isTold), 'errors in both logs');
  t.is(await node('c', { transport: ofOtherVersion(memory(hub)) }).add(1), 11);
  t.deepEqual(await Promise.all(both.map(({ add }) => add(1))), [1, 12]);
});

for (const command of ['tools', 'force']) {
  secondTier.serial(`V2: the command ${command} names both versions`, async (t) => {
    const { domain, node } = domainOf(t);
    await node('a', { transport: ofOtherVersion(byDefault()) }).add(1);
    const { code, stderr } = await runCli(command, '--domain', domain, '--wait', '600');
    t.is(code, 1);
    t.regex(stderr, new RegExp(`a later release .* version ${next}, and this command has ${packetVersion}\\. Run`));
  });
}

needing(secondTier.serial, '0.6.0')('V2: a node founds no domain beside one of release 0.6.0', async (t) => {
  const old = await load<typeof library>('0.6.0', 'index.js');
  const hub = memoryHub();
  const { domain, node } = domainOf(t);
  const running = start(old.groups({ domain, transport: memory(hub), logger: rememberingLogger().logger, ...patient }));
  t.teardown(() => old.leaveDomain(running));
  await old.ready(running);
  await t.throwsAsync(ready(node('b', { transport: memory(hub) }).system), {
    message: /an earlier release.*version 1/,
  });
  t.true(old.isWritable(running));
});
