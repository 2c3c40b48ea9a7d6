/**
 * Machines as they are really installed: their names lead to themselves, and many have the same addresses. Each of the
 * two machines is a network namespace with its own file of hosts. They form one domain over TCP, whatever their nodes
 * listen on and advertise.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { isActive, isViewOf, startMember } from '../../harness/member-process.js';
import { stageOf, type Stage } from '../../harness/stage.js';
import { tcpPort } from './ground.js';
import { openNetwork, whyNoHosts, type Host, type Network } from './hosts.js';
import { freshDomain } from '../../harness/waiting.js';

interface Machines {
  readonly what: string;
  /** Addresses of interfaces that come before the one by which the machines reach each other, the same on both. */
  readonly first?: readonly string[];
  /** How a node is started, besides its seeds. */
  readonly flags: (host: Host) => readonly string[];
  readonly seeds?: (host: Host, all: readonly Host[]) => readonly string[];
}

const everywhere = ['--listen', `0.0.0.0:${tcpPort}`];
const byName = (host: Host): string => `${host.name}.example:${tcpPort}`;
const byAddress = (host: Host): string => `${host.address}:${tcpPort}`;
const names = (_: Host, all: readonly Host[]): readonly string[] => all.map(byName);
const addresses = (_: Host, all: readonly Host[]): readonly string[] => all.map(byAddress);
const others = (host: Host, all: readonly Host[]): readonly string[] =>
  all.filter((each) => each !== host).map(byAddress);

/** As VirtualBox gives every machine, as Docker gives its bridge, and as containers of AWS Fargate have. */
const shared = ['10.0.2.15/24', '172.17.0.1/16', '169.254.172.2/22'];

const cases: readonly Machines[] = [
  { what: 'each advertises its name', flags: (host) => [...everywhere, '--advertise', byName(host)], seeds: names },
  { what: 'each advertises its short name', flags: (host) => [...everywhere, '--advertise', host.name], seeds: names },
  {
    what: 'each advertises its name, and is told of the other alone',
    flags: (host) => [...everywhere, '--advertise', host.name],
    seeds: others,
  },
  { what: 'each listens on its name', flags: (host) => ['--listen', byName(host)], seeds: names },
  {
    what: 'each advertises its loopback interface',
    flags: () => [...everywhere, '--advertise', '127.0.0.1'],
    seeds: names,
  },
  { what: 'they have the same first addresses', first: shared, flags: () => everywhere },
  { what: 'they have the same first addresses, and names', first: shared, flags: () => everywhere, seeds: names },
  {
    what: 'they have the same first addresses, and are told of the other alone',
    first: shared,
    flags: () => everywhere,
    seeds: others,
  },
  {
    what: 'they have the same first addresses, and speak IPv6',
    first: shared,
    flags: () => ['--listen', `[::]:${tcpPort}`],
    seeds: (_, all) => all.map(({ address6 }) => `[${address6}]:${tcpPort}`),
  },
];

/** Gives a host interfaces that were there before the one to the others. */
function equipFirst(network: Network, host: Host, addresses: readonly string[]): void {
  const ip = (...args: string[]): void => void execFileSync('ip', ['-n', host.prefix.at(-1) as string, ...args]);
  network.equip(host, false);
  for (const [i, address] of addresses.entries()) {
    ip('link', 'add', `first${i}`, 'type', 'bridge');
    ip('addr', 'add', address, 'dev', `first${i}`);
    ip('link', 'set', `first${i}`, 'up');
  }
  network.equip(host, true);
}

const why = whyNoHosts(false);
if (why !== null) console.log(`there are no two machines: ${why}`);

for (const { what, first = [], flags, seeds = addresses } of cases) {
  (why === null ? test.serial : test.serial.skip)(`two machines form one domain: ${what}`, async (t) => {
    t.timeout(90_000);
    const stage = stageOf(t);
    const network = openNetwork(stage, ['a', 'b']);
    const { hosts } = network;
    const domain = freshDomain();
    const members = hosts.map((host) => {
      if (first.length > 0) equipFirst(network, host, first);
      // as the installer of Debian writes it
      const lines = hosts.map(
        (each) => `${each === host ? '127.0.1.1' : each.address} ${each.name}.example ${each.name}`,
      );
      const file = path.join(stage.folder, `${host.name}.hosts`);
      writeFileSync(file, ['127.0.0.1 localhost', ...lines, ''].join('\n'));
      const withHosts = ['unshare', '-m', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file];
      const found = ['--transport', 'tcp', '--insecure', '--seeds', seeds(host, hosts).join()];
      return startMember(stage, host.name, domain, [...found, ...flags(host)], {
        prefix: [...host.prefix, ...withHosts],
      });
    });
    await Promise.all(members.map((member) => member.event(isViewOf(['a', 'b']), 'view of both')));
    await Promise.all(members.map((member) => member.event(isActive, 'state')));
    await members[0]?.run('set k v');
    t.is((await members[1]?.run('get k'))?.['value'], 'v');
  });
}

(why === null ? test.serial : test.serial.skip)(
  'a node warns if the address that it chose before it knew others is wrong',
  async (t) => {
    t.timeout(60_000);
    const stage = stageOf(t);
    const network = openNetwork(stage, ['a', 'b']);
    const [a, b] = network.hosts as [Host, Host];
    equipFirst(network, a, shared);
    const file = path.join(stage.folder, 'seeds');
    writeFileSync(file, '');
    const flags = ['--transport', 'tcp', '--insecure', ...everywhere, '--seeds-file', file];
    await startMember(stage, 'a', freshDomain(), flags, { prefix: a.prefix }).event(isActive, 'state');
    writeFileSync(file, byAddress(b));
    const told = `10.0.2.15:${tcpPort} is advertised, which was chosen before any other node was known; this machine reaches them from ${a.address}`;
    await logged(stage, 'a', told);
    t.pass();
  },
);

(why === null ? test.serial : test.serial.skip)(
  'both nodes warn if one advertises a loopback address to another machine',
  async (t) => {
    t.timeout(60_000);
    const stage = stageOf(t);
    const [a, b] = openNetwork(stage, ['a', 'b']).hosts as [Host, Host];
    const domain = freshDomain();
    const start = (host: Host, ...flags: string[]) =>
      startMember(stage, host.name, domain, ['--transport', 'tcp', '--insecure', ...everywhere, ...flags], {
        prefix: host.prefix,
      });
    // it is told of nobody, and so of no other machine
    await start(a, '--advertise', '127.0.0.1').event(isActive, 'state');
    await start(b, '--seeds', byAddress(a)).event(isViewOf(['a', 'b']), 'view of both');
    const what = `advertises 127.0.0.1:${tcpPort}, which leads other machines to themselves; have it advertise where they reach it: '${byAddress(a)}'`;
    await logged(stage, 'a', `this node ${what}`);
    await logged(stage, 'b', `a node on ${a.address} ${what}`);
    t.pass();
  },
);

/** Waits until the log of a member has these words. */
async function logged(stage: Stage, name: string, words: string): Promise<void> {
  while (!readFileSync(path.join(stage.folder, `${name}.log`), 'utf8').includes(words)) await sleep(50);
}
