/** A running demo: its processes, the progress of the events, and its output. */
import { once, EventEmitter } from 'node:events';
import type { ChildProcess } from 'node:child_process';
import { unwatched } from '../../groups/queues/deferred.js';
import type { DemoInput } from './demo-input.js';
import type { DemoCalls, DemoNotices } from './demo-node.js';
import { demoEnvironment } from './demo-network.js';
import { openProgress, type Progress, withoutBar } from './progress.js';
import type { TransportFlags } from './transport-flags.js';

/** An act of the demo fails if it takes longer, in milliseconds. */
const deadlineMillis = 85_000;
/** Time between two steps of the bar, and without a terminal between two lines of progress, in milliseconds. */
const barMillis = 500;
const plainMillis = 1000;

/** A process of the demo, with its last reports. */
export class DemoProcess {
  /** False once the demo has killed it, or it has ended. */
  alive = true;
  /** The portions of events that it has to send and that are not acknowledged yet. */
  readonly open = new Set<readonly number[]>();
  view: readonly string[] = [];
  viewId = 0;
  applied = 0;
  readonly notices = new EventEmitter<DemoNotices>();
  #calls = 0;

  constructor(
    readonly name: string,
    readonly process: ChildProcess,
  ) {
    process.on('message', ([kind, value]: [`${number}`, unknown]) => this.alive && this.notices.emit(kind, value));
    this.notices.on('progress', (applied) => (this.applied = applied));
  }

  /** Calls a function of the process. If that has ended, no result comes. */
  call<Method extends keyof DemoCalls>(method: Method, ids: readonly number[] = []): ReturnType<DemoCalls[Method]> {
    const call = ++this.#calls;
    if (this.process.connected) this.process.send([call, method, ids]);
    return once(this.notices, String(call)).then(([value]: unknown[]) => value) as ReturnType<DemoCalls[Method]>;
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
  /** The environment of its processes. */
  readonly env: NodeJS.ProcessEnv;
  readonly #json: boolean;
  #bar: Progress;
  readonly #meter: NodeJS.Timeout;

  constructor(
    readonly input: DemoInput,
    readonly total: number,
    readonly directory: string,
    flags: TransportFlags & { readonly json?: boolean },
  ) {
    this.env = demoEnvironment(flags);
    this.#json = flags.json ?? false;
    const { stdout } = process;
    this.#bar = flags.json ? withoutBar(stdout) : openProgress(total, stdout, '{bar} {percentage} %  {note}');
    this.#meter = this.#follow();
  }

  /** The processes that the demo has not killed and that still run. */
  get living(): DemoProcess[] {
    return this.children.filter(({ alive }) => alive);
  }

  /** Reports an event: `text` for people, `event` for programs. */
  readonly say = (text: string, event: object): void => this.#bar.say(this.#json ? JSON.stringify(event) : text);
  /** Shows a log line of one of the processes, on standard error and above the bar. */
  readonly log = (line: string): void => this.#bar.say(line, process.stderr);

  /** Shows the counts of events, and their rates per second. */
  #follow(): NodeJS.Timeout {
    const hasBar = !this.#json && process.stdout.isTTY;
    let last = { at: performance.now(), stable: 0, applied: 0 };
    const show = (): void => {
      const { total, stableCount: stable } = this;
      const applied = Math.max(0, ...this.living.map((each) => each.applied));
      const seconds = (performance.now() - last.at) / 1000;
      const [stableRate, appliedRate] = [(stable - last.stable) / seconds, (applied - last.applied) / seconds];
      last = { at: performance.now(), stable, applied };
      this.#bar.to(stable, `${number(stableRate)}/s acknowledged, ${number(appliedRate)}/s applied`);
      // the first lines tell of the views that form
      if (hasBar || stable === 0) return;
      const percent = String(Math.floor((100 * stable) / total)).padStart(3);
      const rates = `${number(stableRate)}/s; each replica applies ${number(appliedRate)}/s`;
      const event = { event: 'progress', total, stable, applied, stableRate, appliedRate };
      this.say(`${percent} %  ${number(stable)} acknowledged, ${rates}`, event);
    };
    return setInterval(show, hasBar ? barMillis : plainMillis);
  }

  /** Ends the progress. Lines may still follow. */
  endProgress(): void {
    clearInterval(this.#meter);
    this.#bar.close();
    this.#bar = withoutBar(process.stdout);
  }

  /** The result of an act. Rejects if a process fails, or if the act takes too long. */
  inTime<T>(act: Promise<T>): Promise<T> {
    const timer = setTimeout(() => {
      const all = this.children.map(
        ({ name, alive, applied }) => `${name}${alive ? '' : ' (dead)'} ${number(applied)}`,
      );
      const state = `${number(this.stableCount)} of ${number(this.total)} acknowledged; applied: ${all.join(', ')}`;
      this.failure.reject(new Error(`not finished after ${deadlineMillis / 1000} s: ${state}`));
    }, deadlineMillis);
    return Promise.race([act, this.failure.promise as Promise<never>]).finally(() => clearTimeout(timer));
  }
}

/** A whole number with thousands separators. */
export function number(value: number): string {
  return Math.round(value).toLocaleString('en');
}
