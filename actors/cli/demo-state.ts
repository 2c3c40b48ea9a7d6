/** The state of a running demo: its processes, and the progress of the events. */
import { once, EventEmitter } from 'node:events';
import type { ChildProcess } from 'node:child_process';
import { unwatched } from '../queues/deferred.js';
import type { DemoInput } from './demo-input.js';
import { number, type DemoScreen } from './demo-screen.js';
import type { DemoCalls } from './demo-node.js';

/** A process of the demo, with its last reports. */
export class DemoProcess {
  /** False once the demo has killed it, or it has ended. */
  alive = true;
  /** The portions of events that it has to send and that are not acknowledged yet. */
  readonly open = new Set<readonly number[]>();
  view: readonly string[] = [];
  viewId = 0;
  applied = 0;
  /** Emits the result of each call under its number. */
  readonly results = new EventEmitter();
  #calls = 0;

  constructor(
    readonly name: string,
    readonly process: ChildProcess,
  ) {}

  /** Calls a function of the process. If that has ended, no result comes. */
  call<Method extends keyof DemoCalls>(method: Method, ids: readonly number[] = []): ReturnType<DemoCalls[Method]> {
    const call = ++this.#calls;
    if (this.process.connected) this.process.send([call, method, ids]);
    return once(this.results, String(call)).then(([value]: unknown[]) => value) as ReturnType<DemoCalls[Method]>;
  }

  /** Kills it, and resolves when it has ended. */
  async kill(): Promise<void> {
    this.alive = false;
    if (this.process.kill('SIGKILL')) await once(this.process, 'exit');
  }
}

/** The whole demo. */
export class Demo {
  readonly children: DemoProcess[] = [];
  act: 'gathering' | 'entering' | 'restarting' | 'over' = 'gathering';
  /** The first event that no process has had yet, and the portions that have to be entered again. */
  next = 0;
  readonly again: (readonly number[])[] = [];
  stableCount = 0;
  readonly seenViews = new Set<string>();
  readonly from = performance.now();
  /** Set from the kill until the fate of that process's events is known. */
  killed: { readonly name: string; readonly at: number } | undefined;
  /** Rejected when a process fails. */
  readonly failure = unwatched();

  constructor(
    readonly input: DemoInput,
    readonly total: number,
    readonly screen: DemoScreen,
    readonly directory: string,
    /** The environment of its processes. */
    readonly env: NodeJS.ProcessEnv,
  ) {}
}

/** An act of the demo fails if it takes longer, in milliseconds. */
const deadlineMillis = 85_000;

/** The result of an act. Rejects if a process fails, or if the act takes too long. */
export function inTime<T>(demo: Demo, act: Promise<T>): Promise<T> {
  const late = () => demo.failure.reject(new Error(`not finished after ${deadlineMillis / 1000} s: ${stateOf(demo)}`));
  const timer = setTimeout(late, deadlineMillis);
  return Promise.race([act, demo.failure.promise as Promise<never>]).finally(() => clearTimeout(timer));
}

function stateOf(demo: Demo): string {
  const applied = demo.children.map(
    ({ name, alive, applied: count }) => `${name}${alive ? '' : ' (dead)'} ${number(count)}`,
  );
  return `${number(demo.stableCount)} of ${number(demo.total)} acknowledged; applied: ${applied.join(', ')}`;
}

/** The processes that the demo has not killed and that still run. */
export function living(demo: Demo): DemoProcess[] {
  return demo.children.filter(({ alive }) => alive);
}
