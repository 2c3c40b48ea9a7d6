/** Settings of the TCP transport that cannot work together get a warning, and those that can get none. */
import test from 'ava';
import { parseAddress } from '../../transport/addresses.js';
import { addressMismatches, seedMismatches } from '../../transport/discovery/mismatches.js';
import { tcp } from '../../transport/tcp/tcp.js';
import { freshDomain } from '../harness/waiting.js';
import { listen } from './listener.js';
import { nameServer } from './name-server.js';

const placeAt = (listens: string, advertised: string) => ({
  listens: parseAddress(listens, 0),
  advertised: parseAddress(advertised, 0),
});

for (const [listens, advertised, warning] of [
  ['0.0.0.0:7000', '[fd00::1]:7000', /0\.0\.0\.0:7000.*IPv4.*\[fd00::1\]:7000.*listen: '\[::\]:7000'/],
  ['10.0.0.1:7000', '[fd00::1]:17000', /10\.0\.0\.1:7000.*IPv4.*\[fd00::1\]:17000.*listen: '\[::\]:7000'/],
  ['[fd00::1]:7000', '10.0.0.1:7000', /\[fd00::1\]:7000.*IPv6.*10\.0\.0\.1:7000.*listen: '0\.0\.0\.0:7000'/],
  ['127.0.0.1:7000', '10.0.0.1:7000', /127\.0\.0\.1:7000.*only this machine.*10\.0\.0\.1:7000.*'0\.0\.0\.0:7000'/],
  ['127.0.0.1:0', '[fd00::1]:7000', /127\.0\.0\.1:0.*\[fd00::1\]:7000.*listen: '\[::\]:7000'/],
  ['0.0.0.0:0', '10.0.0.1:7000', /0\.0\.0\.0:0.*system chooses.*10\.0\.0\.1:7000.*listen: '0\.0\.0\.0:7000'/],
  ['0.0.0.0:7000', '239.192.0.1:7000', /239\.192\.0\.1:7000.*multicast.*advertise/],
  ['0.0.0.0:7000', '255.255.255.255:7000', /255\.255\.255\.255:7000.*broadcast.*advertise/],
  ['[::]:7000', '[ff18::1]:7000', /\[ff18::1\]:7000.*multicast.*advertise/],
  ['[::]:7000', '[fe80::1]:7000', /\[fe80::1\]:7000.*link-local.*advertise/],
] as const) {
  test(`tcp: listening on ${listens} and advertising ${advertised} gets one warning`, (t) => {
    const warnings = addressMismatches(placeAt(listens, advertised));
    t.is(warnings.length, 1);
    t.regex(warnings.join(), warning);
  });
}

test('tcp: addresses that NAT, a forwarded port or both families explain get no warning', (t) => {
  for (const [listens, advertised] of [
    ['10.0.0.1:7000', '203.0.113.7:17000'],
    ['[fd00::1]:7000', '[2001:db8::7]:7000'],
    ['[::]:7000', '10.0.0.1:7000'],
    ['[::]:7000', '[fd00::1]:7000'],
    ['0.0.0.0:7000', '[::ffff:10.0.0.1]:7000'],
    ['[::ffff:10.0.0.1]:7000', '10.0.0.1:7000'],
    ['0.0.0.0:0', '10.0.0.1:0'],
    ['0.0.0.0:7000', '169.254.0.1:7000'],
    ['127.0.0.1:7000', '127.0.0.1:17000'],
  ] as const) {
    t.deepEqual(addressMismatches(placeAt(listens, advertised)), [], `${listens} as ${advertised}`);
  }
});

/** The warnings of a node that listens on IPv4, on a machine with these addresses. */
function aboutSeeds(own: readonly string[], ...seeds: readonly string[]): string {
  const endpoints = seeds.map((seed) => parseAddress(seed));
  return seedMismatches(parseAddress('0.0.0.0:7000'), endpoints, own)
    .map(({ text }) => text)
    .join('\n');
}

const [ipv4, both] = [
  ['127.0.0.1', '::1', '10.0.0.1', 'fe80::1'],
  ['127.0.0.1', '::1', '10.0.0.1', 'fd00::1'],
];

test('tcp: seeds that cannot lead to this node, or to which it has no way, get a warning', (t) => {
  t.regex(aboutSeeds(both, '[fd00::1]:7000', '[fd00::2]:7000'), /\[fd00::1\]:7000.*0\.0\.0\.0:7000.*'\[::\]:7000'/);
  t.regex(aboutSeeds(ipv4, '[fd00::2]:7000'), /all seeds are IPv6.*\[fd00::2\]:7000.*no IPv6 address.*IPv4 addresses/);
  t.regex(aboutSeeds(ipv4, '10.0.0.2:7000', '239.192.0.1:7000'), /239\.192\.0\.1:7000.*multicast.*udpMulticast/);
  t.regex(aboutSeeds(both, '[fe80::2]:7000'), /\[fe80::2\]:7000.*link-local/);
});

test('tcp: seeds of another family get no warning while they can work', (t) => {
  t.is(aboutSeeds(both), '');
  t.is(aboutSeeds(both, '[fd00::2]:7000', '[fd00::1]:7001'), '');
  t.is(aboutSeeds(both, '[fd00::1]:7000', '10.0.0.1:7000'), '');
  t.is(aboutSeeds(ipv4, '[fd00::2]:7000', '10.0.0.2:7000'), '');
  t.is(aboutSeeds(ipv4, '[::1]:7001'), '');
});

test('tcp: a node with such settings opens, and logs the warning', async (t) => {
  const node = await listen(tcp({ listen: '127.0.0.1:0', advertise: '::1' }), freshDomain());
  t.teardown(() => node.transport.close());
  await node.until(() => node.errors.length > 0);
  t.regex(node.errors.join(), /127\.0\.0\.1.*IPv4.*\[::1\]/);
});

test('tcp: records that come after the start get their warning too', async (t) => {
  const server = await nameServer(t);
  const dns = { name: 'nodes.test', port: 7000, servers: [server.address] };
  // a node on loopback dials no other address
  const node = await listen(tcp({ dns, refreshMillis: 100 }), freshDomain());
  t.teardown(() => node.transport.close());
  server.a.set(dns.name, ['239.192.0.1']);
  await node.until(() => node.errors.some(({ message }) => message.includes('multicast')));
  t.pass();
});
