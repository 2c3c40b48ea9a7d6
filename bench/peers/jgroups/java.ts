/** Compiles and starts the Java programs of this folder, with Debian's JGroups 2.12 on the loopback interface. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Network } from '../../processes.js';
import { root } from '../../root.js';
import { jgroupsJar, type JGroupsName } from '../catalogue.js';

type Program = 'Rates' | 'Events';

/** Tells child processes where the compiled classes are. */
const classesVariable = 'NACT_GROUPS_BENCH_CLASSES';

/** The folder with the classes. The first call compiles them, for this process and its children. */
export function compiled(): string {
  const known = process.env[classesVariable];
  if (known !== undefined) return known;
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-jgroups-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const cwd = path.join(root, 'bench/peers/jgroups');
  execFileSync('javac', ['-cp', jgroupsJar, '-d', folder, 'Rates.java', 'Events.java'], { cwd, stdio: 'pipe' });
  return (process.env[classesVariable] = folder);
}

/**
 * The protocols of JGroups' own `udp.xml`. Whatever only waits is left out in its favour: the second look at a suspect,
 * the bundling of views and, where times are measured, the bundling of messages.
 */
function stackOf(name: JGroupsName, program: Program, { address, port }: Network): string {
  const udp = [
    `mcast_addr=${address};mcast_port=${port};ip_ttl=0;enable_diagnostics=false;loopback=true`,
    'ucast_recv_buf_size=20M;ucast_send_buf_size=640K;mcast_recv_buf_size=25M;mcast_send_buf_size=640K',
    `enable_bundling=${String(program === 'Rates')};max_bundle_size=64K;max_bundle_timeout=30`,
    'thread_pool.max_threads=8;thread_pool.queue_max_size=10000;thread_pool.rejection_policy=discard',
    'oob_thread_pool.max_threads=8;oob_thread_pool.queue_enabled=false;oob_thread_pool.rejection_policy=run',
  ];
  const flushes = name.endsWith('flush');
  return [
    `UDP(${udp.join(';')})`,
    'PING(timeout=2000;num_initial_members=3):MERGE2:FD_SOCK:FD_ALL',
    ...(flushes ? [] : ['BARRIER']),
    `pbcast.NAKACK(use_mcast_xmit=true;gc_lag=0;retransmit_timeout=300,600,1200;discard_delivered_msgs=${String(!flushes)})`,
    'UNICAST(timeout=300,600,1200):pbcast.STABLE(stability_delay=1000;desired_avg_gossip=50000;max_bytes=4M)',
    'pbcast.GMS(print_local_addr=false;join_timeout=3000;view_bundling=false)',
    ...(name.includes('total') ? ['SEQUENCER'] : []),
    'UFC(max_credits=2M;min_threshold=0.4):MFC(max_credits=2M;min_threshold=0.4):FRAG2(frag_size=60K)',
    'pbcast.STREAMING_STATE_TRANSFER',
    ...(flushes ? ['pbcast.FLUSH(timeout=0)'] : []),
  ].join(':');
}

/** The command that runs a program as a member. */
export function javaCommand(
  name: JGroupsName,
  program: Program,
  network: Network,
  ...args: readonly number[]
): string[] {
  return [
    ...['java', '-XX:+UseParallelGC', '-Xms1g', '-Djava.net.preferIPv4Stack=true', '-Djgroups.bind_addr=127.0.0.1'],
    ...['-cp', `${jgroupsJar}:${compiled()}`, program, stackOf(name, program, network), ...args.map(String)],
  ];
}
