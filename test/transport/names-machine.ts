/**
 * A machine with name servers of its own, for `names.long.ts`, which starts this in network and mount namespaces that nobody else is in. Says what
 * became of each look-up, as one object in JSON.
 */
import { lookup } from 'node:dns/promises';
import { PeerDiscovery } from '../../transport/discovery/discovery.js';
import { addressesOf } from '../../transport/discovery/names.js';
import { nameServer } from './name-server.js';

/** What names led to. */
export interface Findings {
  readonly inSearchList: string;
  readonly asItIs: string;
  readonly moved: string;
  readonly nowhere: string;
  readonly listedWhileSilent: string;
  readonly unlistedWhileSilent: string;
  /** The longest that any other part of the process waited for the system, in milliseconds. */
  readonly longestWait: number;
  readonly afterSilence: string;
}

async function found(name: string): Promise<string> {
  try {
    return (await addressesOf(name)).map(({ host }) => host).join();
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}

/** Looks up names of seeds that no server answers for, and meanwhile one that the machine itself knows, as other code of the process would. */
async function waitBeside(): Promise<number> {
  let tellSilent: () => void = () => {};
  const silent = new Promise<void>((resolve) => (tellSilent = resolve));
  const finding = new PeerDiscovery({
    seeds: ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => `${name}.example:7000`),
    dns: undefined,
    file: undefined,
    refreshMillis: 100,
    reporter: { report: () => tellSilent(), close: () => {} },
    found: () => {},
  });
  let longest = 0;
  let isOver = false;
  void Promise.all([silent, finding.start()]).then(() => (isOver = true));
  while (!isOver) {
    const from = performance.now();
    await lookup('listed');
    longest = Math.max(longest, performance.now() - from);
  }
  finding.stop();
  return longest;
}

const endings: (() => unknown)[] = [];
const server = await nameServer({ teardown: (end: () => unknown) => void endings.push(end) }, 53);
server.a.set('till-1.shop.example', ['10.0.0.1']);
server.aaaa.set('till-1.shop.example', ['fd00::1']);
server.a.set('till-2.example', ['10.0.0.2']);
const inSearchList = await found('till-1');
const asItIs = await found('till-2.example');
server.a.set('till-2.example', ['10.0.0.9']);
const moved = await found('till-2.example');
const nowhere = await found('nobody.example');
server.dead = true;
const listedWhileSilent = await found('LISTED.example');
const unlistedWhileSilent = await found('till-2.example');
const longestWait = await waitBeside();
server.dead = false;
const afterSilence = await found('till-2.example');
const findings: Findings = {
  ...{ inSearchList, asItIs, moved, nowhere, listedWhileSilent, unlistedWhileSilent, longestWait, afterSilence },
};
console.log(JSON.stringify(findings));
for (const end of endings) end();
