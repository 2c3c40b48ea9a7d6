/**
 * Names lead to the addresses that the system would give. A lookup delays nobody else, whatever the name servers do.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { fullNames, hostsIn } from '../../transport/discovery/names.js';
import { whyNoHosts } from '../system/chaos/hosts.js';
import type { Findings } from './names-machine.js';

test('a node reads aliases, comments and both address families from a file of hosts', (t) => {
  const lines = [
    '127.0.0.1\tlocalhost',
    '127.0.1.1  Till-1.example till-1 # as Debian writes it',
    '#10.0.0.9 till-1',
    '  10.0.0.2 till-2\r',
    'fd00::2 till-2. till-2',
    'fe80::1%eth0 till-3',
    'no.address till-4',
    '',
  ];
  const hosts = hostsIn(lines.join('\n'));
  const of = (name: string): string | undefined =>
    hosts
      .get(name)
      ?.map(({ host }) => host)
      .join();
  t.is(of('till-1.example'), '127.0.1.1');
  t.is(of('till-1'), '127.0.1.1');
  t.is(of('till-2'), '10.0.0.2,fd00::2');
  t.deepEqual([...hosts.keys()], ['localhost', 'till-1.example', 'till-1', 'till-2']);
});

test('a node looks for a short name in the search list of resolv.conf', (t) => {
  const cluster = 'search default.svc.cluster.local svc.cluster.local cluster.local\noptions timeout:1 ndots:5\n';
  t.deepEqual(fullNames('web-0.web', cluster, 'here'), [
    'web-0.web.default.svc.cluster.local',
    'web-0.web.svc.cluster.local',
    'web-0.web.cluster.local',
    'web-0.web',
  ]);
  t.deepEqual(fullNames('web-0.web.', cluster, 'here'), ['web-0.web']);
  t.deepEqual(fullNames('a.example', 'domain shop.example. # ours\n', 'here'), ['a.example', 'a.example.shop.example']);
  t.deepEqual(fullNames('a', '', 'here.shop.example'), ['a.shop.example', 'a']);
  t.deepEqual(fullNames('a', 'search .\n', 'here.shop.example'), ['a']);
});

const why = whyNoHosts(false);
if (why !== null) console.log(`names are not looked up on a machine of their own: ${why}`);

(why === null ? test : test.skip)(
  'other lookups in the process stay fast while the name servers are silent',
  async (t) => {
    t.timeout(120_000);
    const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    writeFileSync(path.join(folder, 'hosts'), '127.0.0.1 localhost\n10.0.0.7 listed.example listed\n');
    writeFileSync(path.join(folder, 'resolv.conf'), 'nameserver 127.0.0.1\nsearch shop.example\n');
    const program = fileURLToPath(new URL('names-machine.js', import.meta.url));
    const script =
      'ip link set lo up && mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$1" "$2"';
    const child = spawn('unshare', ['-n', '-m', 'sh', '-c', script, folder, process.execPath, program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    t.teardown(() => child.kill('SIGKILL'));
    const { longestWait, ...found } = JSON.parse(await text(child.stdout)) as Findings;
    t.deepEqual(found, {
      inSearchList: '10.0.0.1,fd00::1',
      asItIs: '10.0.0.2',
      moved: '10.0.0.9',
      nowhere: 'ENOTFOUND',
      listedWhileSilent: '10.0.0.7',
      unlistedWhileSilent: 'ETIMEOUT',
      afterSilence: '10.0.0.9',
    });
    // the system waits five seconds and more for a server that is silent
    t.true(longestWait < 2000, `another look-up waited for ${longestWait} ms`);
  },
);
