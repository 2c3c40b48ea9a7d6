/** Server processes that a test starts and ends. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Stage } from '../../harness/stage.js';
import { eventually, freshDomain, patience, within } from '../../harness/waiting.js';

/** The servers of one domain, known by their ports. */
export class Servers {
  readonly #domain = freshDomain();
  readonly #running = new Map<number, ChildProcess>();

  constructor(
    private readonly stage: Stage,
    private readonly program: URL,
  ) {}

  /** The program's arguments are the domain, the port, and these. */
  async start(port: number, ...more: readonly (string | number)[]): Promise<void> {
    const args = [fileURLToPath(this.program), this.#domain, port, ...more].map(String);
    const child = this.stage.start(`server-${port}`, process.execPath, args);
    this.#running.set(port, child);
    const log = (): string => this.stage.logOf(child);
    await eventually(
      () => /^listening$/m.test(log()),
      () => `a server that listens:\n${log()}`,
    );
  }

  signal(port: number, signal: NodeJS.Signals): void {
    this.#running.get(port)?.kill(signal);
  }

  /** Resolves with its exit status, or the signal's name. */
  async stop(port: number, signal: NodeJS.Signals): Promise<unknown> {
    const child = this.#running.get(port) as ChildProcess;
    const exited = once(child, 'exit');
    child.kill(signal);
    await within(patience, `the end of a server after ${signal}`, exited);
    return child.exitCode ?? child.signalCode;
  }
}
