/**
 * The common part of every measured process: it takes commands from its parent, samples, and answers.
 *
 * It ends with its parent, on any error, and after a time that no trial takes. So no process is left behind.
 */
import { parentPort } from 'node:worker_threads';
import type { Tally } from './payload.js';
import { endTrial, isComplete } from './payload.js';
import { watchPauses } from './pauses.js';
import { assignmentOf, endWithParent } from './processes.js';
import type { Answer, Assignment, Command, Sample, Traffic } from './protocol.js';
import { sum } from './statistics.js';

/** A contender that runs in this process. */
export interface Load {
  /** A description for the report: sockets, buffers. */
  readonly description: string;
  readonly tally: Tally;
  /** After this time without a delivery no more messages are expected. */
  readonly quietMillis: number;
  /** Resolves when this process sees all the others. */
  readonly full: Promise<void>;
  /** Begins a trial. Senders send as fast as they can. */
  start(window: number): void;
  /** Stops sending. Returns the number of messages sent in this trial. */
  stop(): number | Promise<number>;
  /** Total traffic that this process has sent. */
  sent(): Traffic;
  /**
   * Total CPU seconds of other processes that work for this one alone, such as a server. Omitted if there are none.
   */
  otherCpuSeconds?(): number;
  /**
   * Total number of messages that have arrived; at a sender that does not receive its own messages, the number sent.
   */
  progress(): number;
  close(): void | Promise<void>;
}

const pollMillis = 10;

function answer(message: Answer): void {
  if (parentPort) parentPort.postMessage(message);
  else process.send?.(message);
}

function fail(error: unknown): void {
  answer({ kind: 'failed', why: error instanceof Error ? (error.stack ?? error.message) : String(error) });
}

/** Opens the load for this process's assignment, and serves the parent until the end. */
export async function serve(open: (assignment: Assignment) => Promise<Load>): Promise<void> {
  endWithParent();
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  try {
    const assignment = assignmentOf<Assignment>();
    const load = await open(assignment);
    (parentPort ?? process).on('message', (command: Command) => void carryOutOrder(load, command).catch(fail));
    answer({ kind: 'ready', description: load.description });
    await load.full;
    answer({ kind: 'full' });
  } catch (error) {
    fail(error);
  }
}

/** The traffic before the trial began. */
let sentBefore: Traffic;

async function carryOutOrder(load: Load, command: Command): Promise<void> {
  switch (command.kind) {
    case 'run':
      sentBefore = load.sent();
      load.start(command.window);
      setTimeout(() => sample(load, command), command.warmUpMillis);
      return;
    case 'stop':
      answer({ kind: 'stopped', sent: await load.stop() });
      return;
    case 'drain': {
      await settled(load, command.sent);
      const tallied = endTrial(load.tally, command.sent);
      answer({ kind: 'drained', tallied, traffic: difference(load.sent(), sentBefore) });
      return;
    }
    case 'end':
      await load.close();
      // end normally, so that a CPU profile is written
      process.exit(0);
  }
}

function difference(now: Traffic, before: Traffic): Traffic {
  return {
    datagrams: now.datagrams - before.datagrams,
    bytes: now.bytes - before.bytes,
    withoutData: now.withoutData - before.withoutData,
    acks: now.acks - before.acks,
    payloadBytes: now.payloadBytes - before.payloadBytes,
  };
}

function sample(load: Load, { measuredMillis, multicasts }: Extract<Command, { kind: 'run' }>): void {
  const { delivered } = load.tally;
  const before = delivered.slice();
  const sent = load.sent();
  const memoryBefore = process.memoryUsage.rss();
  const progress = load.progress();
  const endPauses = watchPauses();
  const otherCpu = load.otherCpuSeconds?.() ?? 0;
  const cpu = process.cpuUsage();
  const from = performance.now();
  const end = () => {
    const used = process.cpuUsage(cpu);
    // each thread sees the processor time of all
    const sharers = parentPort ? delivered.length : 1;
    const taken: Sample = {
      millis: performance.now() - from,
      delivered: Array.from(delivered, (count, sender) => count - (before[sender] as number)),
      cpuSeconds: (used.user + used.system) / 1e6 / sharers + (load.otherCpuSeconds?.() ?? 0) - otherCpu,
      traffic: difference(load.sent(), sent),
      pauses: endPauses(),
      memoryBefore,
      memory: process.memoryUsage.rss(),
    };
    answer({ kind: 'measured', sample: taken });
  };
  if (multicasts === null) {
    setTimeout(end, measuredMillis);
    return;
  }
  const timer = setInterval(() => {
    if (load.progress() - progress < multicasts) return;
    clearInterval(timer);
    end();
  }, pollMillis);
}

/** Resolves when everything has arrived, or when nothing has arrived for a while. */
function settled(load: Load, sent: readonly number[]): Promise<void> {
  const { tally, quietMillis } = load;
  let last = -1;
  let since = performance.now();
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      const now = performance.now();
      const total = sum(tally.delivered);
      if (total !== last) since = now;
      last = total;
      if (!isComplete(tally, sent) && now - since < quietMillis) return;
      clearInterval(timer);
      resolve();
    }, pollMillis);
  });
}
