/** The bank's three machines, and the processes on them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type EventProcess, startEventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import type { Stage } from '../../harness/stage.js';
import { freshDomain, patience, within } from '../../harness/waiting.js';
import { machines } from '../processes/deployment.js';
import type { Command, ServerSetup } from './server.js';

const program = fileURLToPath(new URL('server.js', import.meta.url));

/** One domain. */
export class Servers {
  readonly #running = new Map<string, EventProcess>();
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');

  private constructor(
    private readonly stage: Stage,
    private readonly servicesUrl: string,
    private readonly seeds: string[],
    private readonly gatewayPorts: readonly number[],
  ) {}

  /** Machines on which nothing runs yet. */
  static async open(stage: Stage, servicesUrl: string): Promise<Servers> {
    const seeds = await Promise.all(machines.map(async () => `127.0.0.1:${await freePort()}`));
    return new Servers(stage, servicesUrl, seeds, await Promise.all(machines.map(freePort)));
  }

  get urls(): string[] {
    return this.gatewayPorts.map((port) => `http://127.0.0.1:${port}/api`);
  }

  /** Starts the programs of a release's folder, and waits until the next restart is safe. */
  async start(release: string, names: readonly string[]): Promise<void> {
    for (const name of names) {
      const args = [program, JSON.stringify(this.#setupOf(name, release))];
      this.#running.set(name, startEventProcess(this.stage, name, process.execPath, args));
    }
    await Promise.all(names.map((name) => this.command(name, 'settle')));
  }

  /** Rejects if a process has ended in another way. */
  async stop(signal: 'SIGKILL' | 'SIGTERM', names: readonly string[]): Promise<void> {
    const ending = names.map((name) => this.#running.get(name) as EventProcess);
    for (const { child } of ending) child.kill(signal);
    for (const { name, exited } of ending) {
      const status = await within(patience, `the end of ${name}`, exited);
      assert.equal(status, signal === 'SIGTERM' ? 0 : signal, `${name} has ended with ${status} after ${signal}`);
    }
  }

  async command(name: string, command: Command): Promise<unknown> {
    const server = this.#running.get(name) as EventProcess;
    server.child.stdin?.write(`${command}\n`);
    const { result } = await server.event(({ event }) => event === command, command, server.events.length);
    return result;
  }

  #setupOf(name: string, release: string): ServerSetup {
    const index = machines.indexOf(name);
    return {
      release,
      seeds: this.seeds,
      listen: this.seeds[index] as string,
      gatewayPort: this.gatewayPorts[index] as number,
      servicesUrl: this.servicesUrl,
      options: {
        name,
        domain: this.#domain,
        key: this.#key,
        voters: machines.length,
        quorum: 'majority',
        directory: path.join(this.stage.folder, `data-${name}`),
        // a busy machine must not add faults of its own
        detector: { timeout: 20_000, discovery: 500 },
      },
    };
  }
}
