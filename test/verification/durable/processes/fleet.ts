/** The processes of a series of restarts: where they keep their files, how they find each other, how they start and end. */
import { randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { chance, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { startEventProcess, type Event, type EventProcess } from '../../../harness/event-process.js';
import { freePort } from '../../../harness/ports.js';
import type { Stage } from '../../../harness/stage.js';
import { freshDomain, patience, within } from '../../../harness/waiting.js';
import type { Assignment } from './counting-node.js';

/** How a domain is set up. */
export interface Setup {
  readonly name: string;
  /** True: a directory each, TCP and a majority as quorum. False: one directory and all defaults. */
  readonly isApart: boolean;
  /** With a key and `rekey`. */
  readonly hasKey?: boolean;
}

/** The place of one process, which its successors take. */
export interface Seat {
  readonly directory: string;
  name: string;
  port: number;
  process: EventProcess | undefined;
}

/** Puts the counting node into one file, from which it starts in a fraction of the time. Returns its path. */
function bundleInto(folder: string): string {
  const outfile = path.join(folder, 'counting-node.mjs');
  buildSync({
    entryPoints: [fileURLToPath(new URL('counting-node.js', import.meta.url))],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    external: ['cbor-extract'],
    // the library looks for some packages from its own place
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
    banner: { js: `const require = (await import('node:module')).createRequire(${JSON.stringify(import.meta.url)});` },
  });
  return outfile;
}

/** Sends a command to a counting node, and waits for its answer. */
export function command(node: EventProcess, word: 'load' | 'pause' | 'audit'): Promise<Event> {
  node.child.stdin?.write(`${word}\n`);
  return node.event(({ event }) => event === word, `answer to '${word}'`, node.events.length);
}

/** Three seats, and all processes that have had one. */
export class Fleet {
  readonly seats: readonly Seat[];
  readonly all: EventProcess[] = [];
  readonly #program: string;
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');

  constructor(
    readonly stage: Stage,
    readonly setup: Setup,
    readonly random: SimulationRandom,
  ) {
    this.#program = bundleInto(stage.folder);
    this.seats = ['a', 'b', 'c'].map((name) => {
      const directory = path.join(stage.folder, setup.isApart ? `data-${name}` : 'data');
      return { directory, name, port: 0, process: undefined };
    });
  }

  get living(): EventProcess[] {
    return this.seats.flatMap((seat) => seat.process ?? []);
  }

  get vacant(): Seat[] {
    return this.seats.filter((seat) => !seat.process);
  }

  /** Starts a process under load: half of the time under a new name, and half of the time on a new port. */
  async start(seat: Seat): Promise<EventProcess> {
    const { stage, setup, random } = this;
    const mesh = setup.isApart ? await this.#meshOf(seat) : undefined;
    const serial = this.all.length;
    if (chance(random, 0.5)) seat.name = `${seat.name.charAt(0)}${serial}`;
    const { name, directory } = seat;
    const options: Assignment['options'] = {
      domain: this.#domain,
      name,
      directory,
      trace: path.join(stage.folder, `${name}.jsonl`),
      ...(setup.isApart ? { voters: this.seats.length } : {}),
      ...(setup.hasKey ? { key: this.#key, rekey: true } : {}),
    };
    const assignment: Assignment = { serial, options, mesh };
    seat.process = startEventProcess(stage, name, process.execPath, [this.#program, JSON.stringify(assignment)]);
    seat.process.child.stdin?.write('load\n');
    this.all.push(seat.process);
    return seat.process;
  }

  async #meshOf(seat: Seat): Promise<Assignment['mesh']> {
    if (seat.port === 0 || chance(this.random, 0.5)) seat.port = await freePort();
    const file = path.join(this.stage.folder, 'seeds');
    writeFileSync(`${file}.new`, this.seats.map(({ port }) => (port === 0 ? '' : `127.0.0.1:${port}\n`)).join(''));
    renameSync(`${file}.new`, file);
    return { listen: `127.0.0.1:${seat.port}`, file };
  }

  /** Ends these processes at once. Throws if one ends in another way than the signal asks for. */
  async end(nodes: readonly EventProcess[], signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    // none of them may see another die, even if this process loses the processor between two kills
    if (signal === 'SIGKILL') for (const { child } of nodes) child.kill('SIGSTOP');
    for (const { child } of nodes) child.kill(signal);
    for (const node of nodes) {
      const code = await within(patience, `the end of ${node.name}`, node.exited);
      if (code !== (signal === 'SIGKILL' ? signal : 0))
        throw new Error(`${node.name} ended with ${code}:\n${node.log.slice(-12).join('\n')}`);
      for (const seat of this.seats) if (seat.process === node) seat.process = undefined;
    }
  }
}
