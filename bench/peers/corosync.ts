/**
 * corosync in one process of several. This passes commands and answers between the benchmark and the program in
 * `cpg.c`, which runs beside a corosync of its own and does the measured work.
 *
 * corosync treats a host as one node, so each process has a network of its own (a Linux network namespace). The first
 * one contains a bridge, and the others are connected to it. The namespaces have no names, and end with their
 * processes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Assignment } from '../protocol.js';
import { root } from '../root.js';
import { systemPath } from './catalogue.js';
import { relay, serveProgram } from './program.js';
import { startBound } from './server.js';

/** Packet size of the links, as large as corosync supports. */
const linkBytesMax = 9000;
const totemBytesMax = 8900;
/** The shell prints this when it has a network of its own; then it becomes the program. */
const apart = 'apart';

function addressOf(index: number): string {
  return `10.79.0.${index + 1}`;
}

/**
 * corosync's configuration: its multicast transport, which is its fastest, and no encryption, as for all others here.
 */
function configOf(members: number): string {
  const section = (name: string, lines: readonly string[]) => [`${name} {`, ...lines, '}'];
  const nodes = Array.from({ length: members }, (_, index) =>
    section('node', [`name: n${index}`, `nodeid: ${index + 1}`, `ring0_addr: ${addressOf(index)}`]),
  );
  const totem = ['version: 2', 'cluster_name: bench', 'transport: udp', `netmtu: ${totemBytesMax}`];
  const lines = [
    ...section('totem', [...totem, 'crypto_cipher: none', 'crypto_hash: none']),
    ...section('nodelist', nodes.flat()),
    ...section('logging', ['to_stderr: yes', 'to_syslog: no', 'to_logfile: no']),
  ];
  return `${lines.join('\n')}\n`;
}

/** Waits for the network link, starts corosync, and becomes the program. */
function scriptOf(folder: string, { point, index }: Assignment): string {
  const device = index === 0 ? 'br0' : 'eth0';
  return [
    'set -e',
    `echo ${apart}`,
    'read -r linked',
    'mount -t tmpfs tmpfs /run',
    'mount -t tmpfs tmpfs /dev/shm',
    'ip link set lo up',
    `ip link set ${device} mtu ${linkBytesMax} up`,
    `ip addr add ${addressOf(index)}/24 dev ${device}`,
    `setpriv --pdeathsig KILL corosync -f -c ${folder}/conf 2>${folder}/log-${index} &`,
    `exec ${folder}/cpg ${index} ${point.members} ${point.bytes} $!`,
  ].join('\n');
}

function system(command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { env: systemPath, stdio: 'pipe' });
}

/** Connects a process's network to the first one. */
function link(folder: string, index: number, pid: number): void {
  if (index === 0) {
    system('ip', 'link', 'add', 'br0', 'netns', String(pid), 'type', 'bridge', 'mcast_snooping', '0');
    writeFileSync(path.join(folder, 'first'), String(pid));
    return;
  }
  const first = readFileSync(path.join(folder, 'first'), 'utf8');
  const port = `port${index}`;
  system('ip', 'link', 'add', 'eth0', 'netns', String(pid), 'type', 'veth', 'peer', 'name', port, 'netns', first);
  const there = ['--target', first, '--net', 'ip', 'link', 'set', port];
  system('nsenter', ...there, 'mtu', String(linkBytesMax), 'master', 'br0', 'up');
}

/** Compiles the program from its source, which only a clone of the repository has. */
function prepare(folder: string, members: number): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'conf'), configOf(members));
  const source = path.join(root, 'bench/peers/cpg.c');
  system('cc', '-O2', '-o', path.join(folder, 'cpg'), source, '-lcpg');
}

/** Starts the program of this process, and serves the parent from then on. */
function begin(assignment: Assignment): void {
  const { point, index, domain } = assignment;
  const folder = path.join(tmpdir(), `nact-groups-${domain}`);
  if (index === 0) {
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    prepare(folder, point.members);
  }
  const child = startBound(['unshare', '--net', '--mount', 'sh', '-c', scriptOf(folder, assignment)], 'pipe');
  relay(child, assignment, {
    description: 'corosync, transport udp',
    lastWords: () => `; corosync said last: ${lastLineOf(path.join(folder, `log-${index}`))}`,
    takes(line) {
      if (line !== apart || child.pid === undefined) return false;
      link(folder, index, child.pid);
      child.stdin?.write('linked\n');
      return true;
    },
  });
}

function lastLineOf(file: string): string {
  return existsSync(file) ? (readFileSync(file, 'utf8').trim().split('\n').at(-1) ?? '') : '';
}

serveProgram(begin);
