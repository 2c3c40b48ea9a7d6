/**
 * Starts the servers of other systems on loopback, without data on disk. They end with the process that started them.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { adopt } from '../processes.js';
import { systemPath } from './catalogue.js';
import type { PeerName } from './catalogue.js';

/** A running server. */
export interface Server {
  /** CPU seconds since its start. */
  cpuSeconds(): number;
  stop(): void;
}

/** The command that starts a server on a port. */
const commands: Partial<Record<PeerName, (port: number) => readonly string[]>> = {
  'redis-pubsub': redis,
  'redis-streams': redis,
  nats: (port) => ['nats-server', '--addr', '127.0.0.1', '--port', String(port)],
};

function redis(port: number): readonly string[] {
  return ['redis-server', '--bind', '127.0.0.1', '--port', String(port), '--save', '', '--appendonly', 'no'];
}

const startMillisMax = 10_000;
const pollMillis = 20;
/** Clock ticks a second in /proc; the same on every Linux. */
const ticksPerSecond = 100;

/** Starts a command that is killed when this process ends, in whatever way. */
export function startBound(command: readonly string[], stdin: 'ignore' | 'pipe'): ChildProcess {
  const args = ['--pdeathsig', 'KILL', ...command];
  const child = spawn('setpriv', args, { stdio: [stdin, 'pipe', 'pipe'], env: systemPath });
  return adopt(child);
}

/**
 * Starts the server of a system, with further `options` of its own, and waits until it accepts connections; null if the
 * system has no server.
 */
export async function startServer(
  peer: PeerName,
  port: number,
  onEnd: (why: Error) => void,
  options: readonly string[] = [],
): Promise<Server | null> {
  const command = commands[peer]?.(port) ?? [];
  const [name] = command;
  if (name === undefined) return null;
  const child = startBound([...command, ...options], 'ignore');
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data: Buffer) => (said = data.toString()));
  const { pid } = child;
  let isOver = false;
  child.once('error', onEnd);
  child.once('exit', () => {
    if (!isOver) onEnd(new Error(`${name} has ended: ${said}`));
  });
  await reachable(port);
  return {
    cpuSeconds: () => (pid === undefined ? NaN : cpuSecondsOf(pid)),
    stop() {
      isOver = true;
      child.kill('SIGKILL');
    },
  };
}

/** Resolves when a server accepts connections at this port of loopback. */
export async function reachable(port: number): Promise<void> {
  const until = performance.now() + startMillisMax;
  for (;;) {
    const isOpen = await new Promise<boolean>((resolve) => {
      const socket = connect(port, '127.0.0.1');
      socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
      socket.once('connect', () => socket.destroy());
    });
    if (isOpen) return;
    if (performance.now() > until) throw new Error(`nothing listens at port ${port} after ${startMillisMax} ms`);
    await sleep(pollMillis);
  }
}

/** CPU seconds of a process of this machine, including the system's time for it. */
export function cpuSecondsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // the second field is a name in brackets, which may contain anything
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}
