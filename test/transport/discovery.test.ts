/**
 * Nodes find their peers by DNS records and by files, and both may change. If a source cannot be read, its last answer
 * still holds.
 */
import dns from 'node:dns/promises';
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { formatAddress, type HostPort } from '../../transport/addresses.js';
import { PeerDiscovery, type PeerDiscoveryOptions } from '../../transport/discovery/discovery.js';
import { savedAs } from '../harness/saved-text.js';
import { nameServer, types } from './name-server.js';

/** Looks, and waits for what is found or complained about. */
function follow(t: ExecutionContext, options: Partial<PeerDiscoveryOptions>) {
  let last: string[] = [];
  const faults: string[] = [];
  let waiting: (() => void)[] = [];
  const told = (): void => {
    const now = waiting;
    waiting = [];
    for (const wake of now) wake();
  };
  const finding = new PeerDiscovery({
    seeds: [],
    dns: undefined,
    file: undefined,
    refreshMillis: 100,
    reporter: {
      report(_, message) {
        faults.push(message);
        told();
      },
      close: () => {},
    },
    found(endpoints: readonly HostPort[]) {
      last = endpoints.map(({ host, port }) => formatAddress(host, port)).sort();
      told();
    },
    ...options,
  });
  // what looks keeps no process alive
  const alive = setInterval(() => {}, 1000);
  t.teardown(() => {
    clearInterval(alive);
    finding.stop();
  });
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) await new Promise<void>((resolve) => waiting.push(resolve));
  };
  return {
    first: finding.start(),
    faults,
    fault: (words: RegExp) => until(() => faults.some((each) => words.test(each))),
    found: (...expected: string[]) => until(() => last.join() === expected.sort().join()),
  };
}

test('a node looks up A and AAAA records again, and forgets addresses that are gone', async (t) => {
  const server = await nameServer(t);
  const name = 'groups.example.internal';
  const found = follow(t, { dns: { name, port: 7000, servers: [server.address] } });
  await found.first;
  server.a.set(name, ['10.0.0.1', '10.0.0.2']);
  server.aaaa.set(name, ['fd00::7']);
  await found.found('10.0.0.1:7000', '10.0.0.2:7000', '[fd00::7]:7000');
  server.a.set(name, ['10.0.0.2', '10.0.0.3']);
  server.aaaa.delete(name);
  await found.found('10.0.0.2:7000', '10.0.0.3:7000');
  server.a.delete(name);
  await found.found();
  t.deepEqual(found.faults, []);
});

test('a node gets hosts and ports from SRV records', async (t) => {
  const server = await nameServer(t);
  const name = '_groups._tcp.example.internal';
  server.srv.set(name, [
    { port: 7001, name: 'one.example.internal' },
    { port: 7002, name: 'two.example.internal' },
  ]);
  server.a.set('one.example.internal', ['10.0.0.1']);
  server.aaaa.set('two.example.internal', ['fd00::2']);
  await follow(t, { dns: { name, servers: [server.address] } }).found('10.0.0.1:7001', '[fd00::2]:7002');
  t.pass();
});

test('a node keeps the known addresses while the name server does not answer', async (t) => {
  t.timeout(30_000);
  const server = await nameServer(t);
  const name = 'groups.example.internal';
  server.a.set(name, ['10.0.0.1']);
  const found = follow(t, { dns: { name, port: 7000, servers: [server.address] } });
  await found.found('10.0.0.1:7000');
  server.dead = true;
  await found.fault(/^DNS groups\.example\.internal: .*; what was known before holds$/);
  await found.found('10.0.0.1:7000');
  server.a.set(name, ['10.0.0.9']);
  server.dead = false;
  await found.found('10.0.0.9:7000');
  t.is(found.faults.length, 1);
});

test('a node reports a failing record type once, keeps its last answer, and still uses the other type', async (t) => {
  const server = await nameServer(t);
  const name = 'groups.example.internal';
  server.a.set(name, ['10.0.0.1']);
  server.aaaa.set(name, ['fd00::7']);
  server.failing.add(`${types.aaaa} ${name}`);
  const found = follow(t, { dns: { name, port: 7000, servers: [server.address] } });
  await found.found('10.0.0.1:7000');
  await found.fault(/^DNS groups\.example\.internal: AAAA of groups.*SERVFAIL.*; left out$/);
  server.failing.clear();
  await found.found('10.0.0.1:7000', '[fd00::7]:7000');
  server.failing.add(`${types.a} ${name}`);
  server.aaaa.set(name, ['fd00::8']);
  await found.found('10.0.0.1:7000', '[fd00::8]:7000');
  await found.fault(/A of groups.*SERVFAIL.*; what was known before holds$/);
  server.aaaa.set(name, ['fd00::9']);
  await found.found('10.0.0.1:7000', '[fd00::9]:7000');
  t.is(found.faults.length, 2);
});

test('a node finds the other SRV targets if one cannot be looked up', async (t) => {
  const server = await nameServer(t);
  const name = '_groups._tcp.example.internal';
  server.srv.set(name, [
    { port: 7001, name: 'bad.example.internal' },
    { port: 7002, name: 'good.example.internal' },
  ]);
  server.failing.add(`${types.a} bad.example.internal`).add(`${types.aaaa} bad.example.internal`);
  server.a.set('good.example.internal', ['10.0.0.2']);
  const found = follow(t, { dns: { name, servers: [server.address] } });
  await found.found('10.0.0.2:7002');
  await found.fault(/AAAA of bad\.example\.internal:7001: .*SERVFAIL/);
  t.is(found.faults.length, 2);
});

test('a node reads a changed file again, and reports each bad line once', async (t) => {
  const file = freshFile(t);
  const found = follow(t, { file });
  await found.fault(/^file .*nodes: ENOENT.*what was known before holds$/);
  writeFileSync(file, '# ours\n10.0.0.1:7000\r\n\n[fd00::1]:7000   # the second\n');
  await found.found('10.0.0.1:7000', '[fd00::1]:7000');
  writeFileSync(file, '10.0.0.1:7000\n10.0.0.2\n10.0.0.3:7000');
  await found.found('10.0.0.1:7000', '10.0.0.3:7000');
  await found.fault(/nodes:2: '10\.0\.0\.2' is not an address: write host:port.*; left out$/);
  writeFileSync(file, '10.0.0.4:7000');
  await found.found('10.0.0.4:7000');
  t.is(found.faults.length, 2);
});

test('a file without an address is named, and read again', async (t) => {
  for (const text of ['', '\n  \r\n', '# none yet\n']) {
    const file = freshFile(t);
    writeFileSync(file, text);
    const found = follow(t, { file });
    await found.first;
    t.deepEqual(found.faults, [`file ${file}: it has no address; write a 'host:port' a line`]);
    writeFileSync(file, '10.0.0.4:7000');
    await found.found('10.0.0.4:7000');
  }
});

/** Names are looked up in this table, until the test ends; what is not in it is nowhere. */
function lookUpIn(t: ExecutionContext, table: ReadonlyMap<string, string>): string[] {
  const asked: string[] = [];
  const { lookup } = dns;
  const set = (to: unknown): void => {
    (dns as { lookup: unknown }).lookup = to;
    syncBuiltinESMExports();
  };
  set((name: string) => {
    asked.push(name);
    const address = table.get(name);
    return address === undefined
      ? Promise.reject(new Error(`getaddrinfo ENOTFOUND ${name}`))
      : Promise.resolve([{ address, family: 4 }]);
  });
  t.teardown(() => set(lookup));
  return asked;
}

/** A file that is gone when the test ends. */
function freshFile(t: ExecutionContext): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return path.join(folder, 'nodes');
}

test.serial('a node looks up names in a file no more often than others, though it reads the file often', async (t) => {
  const file = freshFile(t);
  const table = new Map([['one.internal', '10.0.0.1']]);
  const asked = lookUpIn(t, table);
  writeFileSync(file, 'one.internal:7000\none.internal:7000\n');
  const found = follow(t, { file, refreshMillis: 60_000 });
  await found.found('10.0.0.1:7000', '10.0.0.1:7000');
  table.set('one.internal', '10.0.0.2');
  for (const more of ['10.0.0.3:7000', '10.0.0.4:7000']) {
    writeFileSync(file, `one.internal:7000\n${more}\n`);
    await found.found('10.0.0.1:7000', more);
  }
  t.deepEqual(asked, ['one.internal']);
});

test.serial('a node looks up a name in a file again, and keeps the last address if that fails', async (t) => {
  const file = freshFile(t);
  const table = new Map([['one.internal', '10.0.0.1']]);
  lookUpIn(t, table);
  writeFileSync(file, 'one.internal:7000\n');
  const found = follow(t, { file });
  await found.found('10.0.0.1:7000');
  table.delete('one.internal');
  await found.fault(/nodes:1: getaddrinfo ENOTFOUND one\.internal; what was known before holds$/);
  writeFileSync(file, 'one.internal:7000\n10.0.0.2:7000\n');
  await found.found('10.0.0.1:7000', '10.0.0.2:7000');
  table.set('one.internal', '10.0.0.9');
  await found.found('10.0.0.2:7000', '10.0.0.9:7000');
  t.true(found.faults.length <= 2);
});

test('a node reads a file in any common encoding, and names the line that it cannot read', async (t) => {
  const file = freshFile(t);
  writeFileSync(file, '10.0.0.1:7000\n');
  const found = follow(t, { file });
  // each names another port, so that it is seen to be read
  for (const [i, how] of Object.keys(savedAs('')).entries()) {
    const bytes = savedAs(`# in Łódź\n10.0.0.1:7000\n10.0.0.2:${7001 + i}\n`)[how];
    writeFileSync(file, bytes ?? '');
    await found.found('10.0.0.1:7000', `10.0.0.2:${7001 + i}`);
  }
  t.deepEqual(found.faults, []);
  writeFileSync(file, Buffer.from('\ufeff10.0.0.1:7000\n', 'utf16le').subarray(2));
  await found.fault(/^file [^:]*nodes: it is UTF-16 without a byte order mark.*what was known before holds$/);
  // what a comment is written in is nobody's affair
  writeFileSync(file, Buffer.from('10.0.0.3:7000 # in Orl\u00ed\n', 'latin1'));
  await found.found('10.0.0.3:7000');
});

test('a node does not read a file that is too large or no file, and names the remedy', async (t) => {
  const file = freshFile(t);
  writeFileSync(file, '10.0.0.1:7000\n');
  const found = follow(t, { file });
  await found.found('10.0.0.1:7000');
  // a terabyte, of which nothing is written
  truncateSync(file, 2 ** 40);
  await found.fault(/^file .*nodes: it has 1099511627776 bytes, more than.*name a file.*what was known before holds$/);
  await found.found('10.0.0.1:7000');
  rmSync(file);
  mkdirSync(file);
  await found.fault(/^file .*nodes: it is no file: name one with.*what was known before holds$/);
  rmSync(file, { recursive: true });
  writeFileSync(file, '10.0.0.2:7000\n');
  await found.found('10.0.0.2:7000');
  t.is(found.faults.filter((each) => !each.includes('ENOENT')).length, 2);
});

test.serial('a node looks up only as many lines of a long file as it tries, and reports the rest once', async (t) => {
  const file = freshFile(t);
  const asked = lookUpIn(t, new Map([['late.internal', '10.9.9.9']]));
  const lines = Array.from({ length: 100_000 }, (_, i) => `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}:1`);
  writeFileSync(file, [...lines, 'late.internal:7000'].join('\n'));
  const found = follow(t, { file });
  await found.found(...lines.slice(0, 4096).map((line) => formatAddress(line.slice(0, -2), 1)));
  await found.fault(/nodes: it has more than 4096 addresses.*those after line 4096 are left out$/);
  writeFileSync(file, '10.0.0.1:7000');
  await found.found('10.0.0.1:7000');
  t.is(found.faults.length, 1);
  t.deepEqual(asked, []);
});

test('a node reports a seed whose name cannot be looked up, and finds the others', async (t) => {
  const found = follow(t, { seeds: ['localhost:7000', 'nobody.invalid:7000', '10.0.0.1:7000'] });
  await found.fault(/^seed nobody\.invalid:7000: .*; what was known before holds$/);
  await found.first;
  t.is(found.faults.length, 1);
});
