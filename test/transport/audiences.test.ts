/** Counts at real transports that a node outside a group receives none of its frames and acknowledgements (A1, A3). */
import { randomBytes } from 'node:crypto';
import test, { type ExecutionContext } from 'ava';
import {
  type GroupsOptions,
  type TransportFactory,
  memory,
  memoryHub,
  multicast,
  read,
  ready,
  spawnReplicated,
  tcp,
  udpMulticast,
} from '../../actors/index.js';
import { channelSavingMin } from '../../lib/limits.js';
import { nats } from '../../transport/nats/nats.js';
import { channelEndpoint } from '../../transport/udp/channels.js';
import { describePacket } from '../harness/packets.js';
import { freePort } from '../harness/ports.js';
import { stageOf } from '../harness/stage.js';
import { system, viewOf } from '../harness/systems.js';
import { secondTier } from '../harness/tiers.js';
import { eventually, freshDomain } from '../harness/waiting.js';
import { startNats, whyNoNats } from './nats/server.js';

const ofGroups = new Set(['data', 'row', 'nak', 'sealed', 'piece', 'install']);
const key = randomBytes(32);
const writeBytes = 40_000;
/** So many writes in one turn make a sender busy, however slow the machine is. */
const burst = Math.ceil(channelSavingMin / writeBytes);

/** What a node's transport has handed it of groups, and how often the node has sent a large datagram in each way. */
interface Counts {
  received: number;
  invited: number;
  published: number;
  copied: number;
}

function counting(open: TransportFactory, counts: Counts): TransportFactory {
  const count = (bytes: Uint8Array): void => {
    const kinds = describePacket(bytes);
    if (kinds.some((kind) => ofGroups.has(kind))) counts.received++;
    if (kinds.includes('invite')) counts.invited++;
  };
  return async (domain, handlers, ...rest) => {
    const transport = await open(
      domain,
      {
        ...handlers,
        datagram: (bytes, from) => (count(bytes), handlers.datagram(bytes, from)),
        stream: (bytes, from) => (count(bytes), handlers.stream(bytes, from)),
      },
      ...rest,
    );
    const { channels } = transport;
    return {
      ...transport,
      unicast: (to, bytes) => ((counts.copied += Number(bytes.length > 10_000)), transport.unicast(to, bytes)),
      ...(channels && {
        channels: {
          ...channels,
          publish: (to, bytes) => ((counts.published += Number(bytes.length > 10_000)), channels.publish(to, bytes)),
        },
      }),
    };
  };
}

type Until = 'once' | 'invited' | 'at-once';

/**
 * Three members write beside an outsider, until a frame leaves `once` and without a copy, or until a member was
 * `invited` to a channel again and again.
 */
async function play(
  t: ExecutionContext,
  until: Until,
  transportOf: (i: number) => TransportFactory,
  options: Partial<GroupsOptions> = {},
): Promise<Counts> {
  const domain = freshDomain();
  const counts = Array.from({ length: 4 }, () => ({ received: 0, invited: 0, published: 0, copied: 0 }));
  const [outsider, a, b] = counts as [Counts, Counts, Counts];
  const nodes = [];
  for (const [i, own] of counts.entries()) {
    const transport = counting(transportOf(i), own);
    nodes.push(system(t, memoryHub(), `n${i}`, { domain, transport, ...options }));
    await ready(nodes[i]!);
  }
  const refs = nodes
    .slice(1)
    .map((node) => spawnReplicated(node, (sum: number, _: Uint8Array) => sum + 1, 'g', { initialState: 0 }));
  await Promise.all(refs.map((ref) => viewOf(ref, 3)));
  let writes = 0;
  const write = (ref: (typeof refs)[number]) => multicast(ref, new Uint8Array(writeBytes), { uniform: true }).stable;
  await eventually(async () => {
    await Promise.all(Array.from({ length: burst }, () => write(refs[0]!)));
    const { copied, published } = a;
    for (const ref of refs) await write(ref);
    writes += burst + refs.length;
    return until === 'once' ? a.published > published && a.copied === copied : until === 'at-once' || b.invited > 6;
  }, `the end of the writes: ${until}`);
  for (const ref of refs) await eventually(async () => (await read(ref, (sum) => sum)) === writes, 'all writes');
  t.true(b.received > 0);
  t.is(outsider.received, 0);
  return a;
}

test.serial('UDP: only members get a group’s packets, and a busy sender sends each once', async (t) => {
  await play(t, 'once', () => udpMulticast(), { insecure: true });
});

secondTier.serial('UDP: the same holds under a key and with rekey', async (t) => {
  await play(t, 'once', () => udpMulticast(), { key, rekey: true });
});

test.serial('TCP: only members get a group’s packets', async (t) => {
  const seed = `127.0.0.1:${await freePort()}`;
  await play(t, 'at-once', (i) => tcp({ listen: i === 0 ? seed : '127.0.0.1:0', seeds: [seed] }), { key, rekey: true });
});

test.serial('memory: only members get a group’s packets', async (t) => {
  const hub = memoryHub();
  await play(t, 'at-once', () => memory(hub));
});

const why = whyNoNats();
if (why !== null) console.log(`audiences over NATS are not tested: ${why}`);
const withNats = why === null ? test.serial : test.serial.skip;

withNats('NATS: only members get a group’s packets, and a busy sender publishes each once', async (t) => {
  const permissions = 'permissions: { publish: "nact-groups.>", subscribe: "nact-groups.>" }';
  const server = await startNats(stageOf(t), `authorization { users: [{ user: u, password: p, ${permissions} }] }`);
  await play(t, 'once', () => nats({ servers: [server.address], user: 'u', pass: 'p' }), {
    key,
    rekey: true,
    disposable: true,
  });
});

withNats('NATS: members get copies if the server allows no further subscription', async (t) => {
  const server = await startNats(stageOf(t), 'max_subscriptions: 3');
  const { published } = await play(t, 'invited', () => nats({ servers: [server.address] }), { key, disposable: true });
  t.is(published, 0);
  await server.logged(/Maximum Subscriptions Exceeded/gi);
});

test('the address of a channel lies beside that of the domain, and is never the same', (t) => {
  const domain = { host: '239.193.7.9', port: 20_000, family: 4 } as const;
  const hosts = [0, 5, 6 * 0x10000 + 8, 0xffff_ffff].map((channel) => channelEndpoint(domain, channel).host);
  t.deepEqual(hosts, ['239.193.1.1', '239.193.1.6', '239.193.8.9', '239.193.4.4']);
  t.is(channelEndpoint({ host: 'ff18::8123:4567', port: 20_000, family: 6 }, 5).host, 'ff18::8123:106');
});
