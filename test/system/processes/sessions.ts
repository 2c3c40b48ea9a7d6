/** Starts and calls the processes of sessions-node.ts. */
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { type Event, type EventProcess, startEventProcess } from '../../harness/event-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';
import type { Setup } from './sessions-node.js';

const program = fileURLToPath(new URL('sessions-node.js', import.meta.url));

/** The first event of this kind, from number `from` on. */
export function told(node: EventProcess, kind: string, from = 0): Promise<Event> {
  return node.event(({ event }) => event === kind, kind, from);
}

/** Makes a call, such as `fetch ann`, and resolves with its result. */
export function call(node: EventProcess, line: string): Promise<Event> {
  const from = node.events.length;
  node.child.stdin?.write(`${line}\n`);
  return told(node, 'result', from);
}

/** Kills a process, and waits for its end. */
export async function kill(node: EventProcess): Promise<void> {
  node.child.kill('SIGKILL');
  await node.exited;
}

/** The processes of one domain. `prefix` is a command that runs Node.js, such as `env`. */
export function machineOf(t: ExecutionContext, common: Partial<Setup> = {}) {
  const stage = stageOf(t);
  const domain = freshDomain();
  function run(label: string, setup: Partial<Setup> = {}, prefix: readonly string[] = []): EventProcess {
    const [command, ...args] = [...prefix, process.execPath, program, JSON.stringify({ domain, ...common, ...setup })];
    return startEventProcess(stage, label, command, args);
  }
  async function join(...args: Parameters<typeof run>): Promise<EventProcess> {
    const node = run(...args);
    await told(node, 'ready');
    return node;
  }
  return { folder: stage.folder, run, join };
}
