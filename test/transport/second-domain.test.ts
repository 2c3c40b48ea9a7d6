/** One user never runs a domain twice on one machine by a slip: the process that could not reach the others stops. */
import test, { type ExecutionContext } from 'ava';
import { TransportError } from '../../transport/errors.js';
import type { Keyring } from '../../transport/keyring.js';
import { local } from '../../transport/local/local.js';
import { tcp } from '../../transport/tcp/tcp.js';
import type { TransportFactory } from '../../transport/transport.js';
import { udpMulticast } from '../../transport/udp/udp-multicast.js';
import { freshDomain, nodes } from './compliance.js';
import { asObserver, keyOf, ringOf, under } from './keyed.js';

const transports = [
  { open: local(), remedy: /over the default transport: leave the option transport out/ },
  { open: udpMulticast(), remedy: /over udpMulticast\(\): give this process that transport too/ },
  { open: tcp(), remedy: /over tcp\(\): give this process that transport too/ },
] as const;

/** For each transport, how a process looks for the node at an address. */
const seekers: readonly ((address?: string) => TransportFactory)[] = [
  () => local(),
  () => udpMulticast(),
  (address) => tcp({ seeds: address === undefined ? [] : [address] }),
];

async function node(t: ExecutionContext, open: TransportFactory, domain: string) {
  return (await nodes(t, open, 1, domain))[0];
}

function stops(t: ExecutionContext, open: TransportFactory, domain: string, message: RegExp) {
  return t.throwsAsync(node(t, open, domain), { instanceOf: TransportError, message });
}

function keyed(ring: Keyring | undefined, open: TransportFactory): TransportFactory {
  return ring === undefined ? open : under(ring, open);
}

test('second domain: a process on another transport stops, whatever its key, until the domain has ended', async (t) => {
  const pairs = transports.flatMap((first) =>
    transports.filter((second) => second !== first).map((second) => [first, second.open] as const),
  );
  await Promise.all(
    pairs.map(async ([first, second]) => {
      const domain = freshDomain();
      await node(t, asObserver(second), domain);
      const running = await node(t, first.open, domain);
      const newcomers = [second, asObserver(second), under(ringOf('one'), second)];
      await Promise.all(newcomers.map((open) => stops(t, open, domain, first.remedy)));
      await node(t, second, freshDomain());
      await running.transport.close();
      await node(t, second, domain);
    }),
  );
});

test('second domain: processes with another key or none stop, also if several start together', async (t) => {
  const cases = [
    [ringOf('one'), undefined, /with a key, and this process has none: give it that key/],
    [undefined, ringOf('one'), /without a key, and this process has one/],
    [ringOf('one'), ringOf('two'), /with another key: give this process the same keys/],
    // a common key is not enough: each must accept the one that the other uses
    [ringOf('old', 'new'), ringOf('new'), /with another key/],
    [ringOf('old'), ringOf('new', 'old'), /with another key/],
  ] as const;
  await Promise.all(
    seekers.flatMap((seeking) =>
      cases.map(async ([first, second, cause]) => {
        const domain = freshDomain();
        const { address } = await node(t, keyed(first, seeking()), domain);
        const open = seeking(address);
        await Promise.all([open, open, asObserver(open)].map((each) => stops(t, keyed(second, each), domain, cause)));
      }),
    ),
  );
});

test('second domain: at each step of a rotation, a process gets in that is one step behind or ahead', async (t) => {
  const steps = [['old'], ['old', 'new'], ['new', 'old'], ['new']];
  for (const seeking of seekers) {
    const domain = freshDomain();
    const ring = ringOf('old');
    const { address } = await node(t, under(ring, seeking()), domain);
    for (const [i, step] of steps.entries()) {
      ring.replace(step.map(keyOf));
      for (const keys of steps.slice(Math.max(0, i - 1), i + 2)) {
        const newcomer = await node(t, under(ringOf(...keys), seeking(address)), domain);
        await t.notThrowsAsync(newcomer.transport.close());
      }
    }
  }
});

test('second domain: a command gets in if it reaches one node, although another has lost the key', async (t) => {
  const domain = freshDomain();
  const ring = ringOf('one');
  await Promise.all([ring, ringOf('one')].map((each) => node(t, under(each, local()), domain)));
  ring.replace([keyOf('two')]);
  await t.notThrowsAsync(node(t, under(ringOf('one'), asObserver(local())), domain));
});

test('second domain: of two that start at the same instant, exactly one stops', async (t) => {
  const rivals = [udpMulticast(), tcp(), under(ringOf('one'), local())];
  await Promise.all(
    [...rivals, ...rivals].map(async (rival) => {
      const domain = freshDomain();
      const outcomes = await Promise.allSettled([local(), rival].map((open) => node(t, open, domain)));
      t.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
    }),
  );
});

test('second domain: a process that is about to close stops nobody', async (t) => {
  const domain = freshDomain();
  const closing = await node(t, tcp(), domain);
  const opening = node(t, local(), domain);
  await node(t, local(), freshDomain());
  await closing.transport.close();
  await t.notThrowsAsync(opening);
});

test('second domain: a user may run one on purpose, with other seeds or another multicast group', async (t) => {
  for (const [first, second] of [
    [tcp(), tcp()],
    [udpMulticast(), udpMulticast({ address: '239.255.77.1' })],
  ] as const) {
    const domain = freshDomain();
    await node(t, under(ringOf('one'), first), domain);
    await t.notThrowsAsync(node(t, under(ringOf('two'), second), domain));
  }
});

test('second domain: a script or a command that reaches beyond the machine neither stops nor stops others', async (t) => {
  const far = tcp({ listen: '0.0.0.0:0' });
  const script: TransportFactory = (domain, handlers) => far(domain, handlers, undefined, true, true);
  const domain = freshDomain();
  for (const open of [script, local(), script, asObserver(far)]) await node(t, open, domain);
  await stops(t, far, domain, transports[0].remedy);
});
