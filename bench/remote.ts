/**
 * Remote calls into the processes of a measurement: a process serves functions by name, and the parent calls them with
 * one argument and a time limit.
 */
import type { ChildProcess } from 'node:child_process';
import { MeasurementFailed } from './crew.js';
import { endWithParent, startProcess } from './processes.js';

/** The functions of a process. Arguments and results must be values that `postMessage` accepts. */
export type Served = Readonly<Record<string, (argument: never) => unknown>>;

/** A process that serves functions. */
export interface Remote<S> {
  readonly name: string;
  readonly child: ChildProcess;
  readonly exited: Promise<void>;
  /**
   * Calls a function. Rejects with {@link MeasurementFailed} if the function throws, the process ends, or `millisMax`
   * has passed.
   */
  call<K extends keyof S & string>(
    method: K,
    argument: S[K] extends (argument: infer A) => unknown ? A : never,
    millisMax?: number,
  ): Promise<S[K] extends (argument: never) => infer R ? Awaited<R> : never>;
  /** Kills the process. Resolves when it has ended. */
  kill(): Promise<void>;
}

interface Call {
  readonly id: number;
  readonly method: string;
  readonly argument: unknown;
}

type Answer =
  | { readonly id: number; readonly ok: true; readonly value: unknown }
  /** `id` 0 reports an error outside of any call. */
  | { readonly id: number; readonly ok: false; readonly why: string };

/** Default time limit of a call. */
const callMillisMax = 60_000;

/** Starts a process that runs the compiled file `url` with this assignment. */
export function startRemote<S>(
  name: string,
  url: URL,
  assignment: unknown,
  execArgv: readonly string[] = [],
): Remote<S> {
  return connect<S>(name, startProcess(url, assignment, execArgv));
}

/** Connects to a process that {@link serve}s and was started with an IPC channel. */
export function connect<S>(name: string, child: ChildProcess): Remote<S> {
  const waiting = new Map<number, (answer: Answer) => void>();
  let calls = 0;
  let failure: string | undefined;

  function fail(why: string): void {
    failure ??= why;
    for (const [id, answer] of waiting) answer({ id, ok: false, why: failure });
  }
  child.on('message', (answer: Answer) => {
    if (answer.id === 0 && !answer.ok) fail(answer.why);
    else waiting.get(answer.id)?.(answer);
  });
  child.once('error', ({ message }) => fail(message));
  const exited = new Promise<void>((resolve) => {
    child.once('exit', (code, signal) => {
      fail(`it ended with ${code ?? signal ?? 'nothing'}`);
      resolve();
    });
  });

  function call(method: string, argument: unknown, millisMax = callMillisMax): Promise<unknown> {
    const id = ++calls;
    return new Promise((resolve, reject) => {
      const settle = (answer: Answer): void => {
        clearTimeout(timer);
        waiting.delete(id);
        if (answer.ok) resolve(answer.value);
        else reject(new MeasurementFailed(`${name}, ${method}: ${answer.why}`));
      };
      const refuse = (why: string): void => settle({ id, ok: false, why });
      const timer = setTimeout(refuse, millisMax, `no answer within ${millisMax} ms`);
      if (failure !== undefined) return refuse(failure);
      waiting.set(id, settle);
      child.send({ id, method, argument } satisfies Call, (error) => error && refuse(error.message));
    });
  }

  return {
    name,
    child,
    exited,
    call: call as Remote<S>['call'],
    async kill() {
      if (child.exitCode === null && child.signalCode === null) child.kill('SIGKILL');
      await exited;
    },
  };
}

/** Serves functions in the calling process until the parent disconnects. */
export function serve(served: Served, lifeMillisMax?: number): void {
  endWithParent(lifeMillisMax);
  const send = (answer: Answer) => process.send?.(answer);
  const reasonOf = (error: unknown) => (error instanceof Error ? (error.stack ?? error.message) : String(error));
  const failed = (error: unknown) => void send({ id: 0, ok: false, why: reasonOf(error) });
  process.on('uncaughtException', failed);
  process.on('unhandledRejection', failed);
  process.on('message', ({ id, method, argument }: Call) => {
    const f = served[method] as (argument: unknown) => unknown;
    Promise.resolve()
      .then(() => f(argument))
      .then(
        (value) => send({ id, ok: true, value }),
        (error: unknown) => send({ id, ok: false, why: String(error) }),
      );
  });
}
