/** The processes and the folder of one system during a measurement. */
import type { ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import path from 'node:path';
import { MeasurementFailed } from '../crew.js';
import { startBound } from '../peers/server.js';
import { privateNetwork, startProcess } from '../processes.js';
import type { Answer, Assignment, Order } from './node.js';
import { contenders, type Entrant } from './systems.js';

const answerMillisMax = 300_000;

/** Fails as a whole when one of its processes ends by itself. */
export class Team {
  readonly folder: string;
  readonly #children = new Set<ChildProcess>();
  readonly #failed = new AbortController();

  constructor(parent: string) {
    this.folder = mkdtempSync(path.join(parent, 'nact-groups-bench-'));
    process.once('exit', this.dismiss);
  }

  /** Starts all members of a system. Resolves with the process that writes: at the leader, or at the oldest member. */
  async assemble({ system, members }: Entrant, modules: string): Promise<ChildProcess> {
    if (system === 'nact-groups') {
      const options = { domain: privateNetwork().domain, directory: this.folder };
      const oldest = await this.start({ ...options, members: 1 });
      await Promise.all(Array.from({ length: members - 1 }, () => this.start({ ...options, members })));
      return oldest;
    }
    const ports = await freePorts(2 * members);
    const places = ports.slice(members).map((port, i) => ({
      port,
      peerPort: ports[i] as number,
      folder: mkdtempSync(path.join(this.folder, system)),
    }));
    const site = { members: places, modules };
    const contender = contenders[system];
    for (const own of places)
      this.#watch(startBound([contender.command, ...contender.argumentsOf(own, site)], 'ignore'), contender.command);
    return this.start({ system, site });
  }

  /** Starts a member or a client, and waits until it is ready. */
  async start(assignment: Assignment, onAnswer?: (answer: Answer) => void): Promise<ChildProcess> {
    const child = startProcess(new URL('./node.js', import.meta.url), assignment);
    this.#watch(child, 'a process');
    if (onAnswer) child.on('message', onAnswer);
    await this.ask(child, undefined, 'ready');
    return child;
  }

  #watch(child: ChildProcess, name: string): void {
    let said = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data: Buffer) => (said = data.toString()));
    this.#children.add(child);
    child.on('error', (error) => this.#failed.abort(error.message));
    child.once('exit', (code, signal) => {
      if (this.#children.delete(child))
        this.#failed.abort(`${name} ended with ${String(code ?? signal)} ${said}`.trim());
    });
  }

  /** Sends an order, and resolves with the next answer of this kind. Throws {@link MeasurementFailed}. */
  async ask<K extends Answer['kind']>(
    child: ChildProcess,
    order: Order | undefined,
    kind: K,
  ): Promise<Answer & { kind: K }> {
    const { signal } = this.#failed;
    const timer = setTimeout(() => this.#failed.abort(`no '${kind}' within ${answerMillisMax} ms`), answerMillisMax);
    if (order) child.send(order);
    try {
      for await (const [answer] of on(child, 'message', { signal }) as AsyncIterable<[Answer]>)
        if (answer.kind === kind) return answer as Answer & { kind: K };
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      clearTimeout(timer);
    }
    throw new MeasurementFailed(String(signal.reason));
  }

  /** Kills a process, and waits for its end. */
  async kill(child: ChildProcess): Promise<void> {
    if (this.#children.delete(child) && child.kill('SIGKILL')) await once(child, 'exit');
  }

  /** Kills all processes, and removes the folder. */
  readonly dismiss = (): void => {
    process.off('exit', this.dismiss);
    // stopped first, so that none reports the death of another
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const) for (const child of this.#children) child.kill(signal);
    this.#children.clear();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  };
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
