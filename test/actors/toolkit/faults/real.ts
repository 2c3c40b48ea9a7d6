/** The workload in real processes, which are killed, stopped, cut off and started again. */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type EventProcess, startEventProcess } from '../../../harness/event-process.js';
import type { Stage } from '../../../harness/stage.js';
import { freshDomain } from '../../../harness/waiting.js';
import type { Fact } from './facts.js';
import type { Command } from './node.js';

const program = fileURLToPath(new URL('node.js', import.meta.url));

class Crew {
  readonly #domain = freshDomain();
  readonly #processes = new Map<string, EventProcess>();
  #started = 0;
  /** The limit that processes give from now on. */
  cap = 5;

  constructor(private readonly stage: Stage) {}

  start(name: string): void {
    const args = [program, this.#domain, name, String(++this.#started), this.stage.folder, String(this.cap)];
    this.#processes.set(name, startEventProcess(this.stage, name, process.execPath, args));
  }

  async signal(name: string, signal: NodeJS.Signals): Promise<void> {
    const { child, exited } = this.#processes.get(name) as EventProcess;
    child.kill(signal);
    if (signal === 'SIGKILL') await exited;
  }

  /** Resolves with the name of a process that has ended. */
  ended(): Promise<string> {
    return Promise.race([...this.#processes].map(([name, { exited }]) => exited.then(() => name)));
  }

  async tell(command: Command, some = [...this.#processes.keys()]): Promise<void> {
    const tellOne = (each: EventProcess) => {
      each.child.stdin?.write(`${command}\n`);
      return each.event(({ event }) => event === command, command, each.events.length);
    };
    await Promise.all(some.map((name) => tellOne(this.#processes.get(name) as EventProcess)));
  }
}

type Action = (crew: Crew, name: string) => unknown;

const restart: Action = (crew, name) => crew.signal(name, 'SIGKILL').then(() => crew.start(name));

/** How each fault begins and ends. */
const faults: readonly (readonly [Action, Action])[] = [
  [(crew, name) => crew.signal(name, 'SIGKILL'), restart],
  [(crew, name) => crew.tell('cut', [name]), (crew, name) => crew.tell('heal', [name])],
  [(crew, name) => crew.signal(name, 'SIGSTOP'), (crew, name) => crew.signal(name, 'SIGCONT')],
  [(crew, name) => crew.tell('leave', [name]), restart],
];

/** What the users of a deployment meet, beside faults. */
const events: readonly ((crew: Crew, names: readonly string[]) => Promise<void>)[] = [
  (crew, names) => crew.tell('compute', [names[randomInt(names.length)] as string]),
  async (crew, names) => {
    await crew.tell('poison', ['a']);
    crew.start(await crew.ended());
    const victim = await crew.ended();
    await crew.tell('cure', names.filter((name) => name !== victim).slice(0, 1));
    crew.start(victim);
  },
  async (crew, names) => {
    crew.cap = (crew.cap + 3) % 8;
    for (const name of names) {
      await crew.tell('leave', [name]);
      await restart(crew, name);
      await crew.tell('progress', [name]);
    }
    await crew.tell('fill', ['a']);
  },
];

/**
 * Plays so many faults, and returns the facts. After every fourth one comes an event, and after every eighth all
 * processes are killed at once.
 */
export async function playReal(stage: Stage, count: number, names = ['a', 'b', 'c', 'client']): Promise<Fact[]> {
  const crew = new Crew(stage);
  // processes that start at once on a busy machine may bootstrap two domains
  crew.start('a');
  await crew.tell('progress', ['a']);
  for (const name of names.slice(1)) crew.start(name);
  await crew.tell('progress');
  const firstEvent = randomInt(events.length);
  for (let round = 0; round < count; round++) {
    const [begin, end] = faults[round % faults.length] as readonly [Action, Action];
    const victim = names[(round + Math.floor(round / faults.length)) % names.length] as string;
    await begin(crew, victim);
    await crew.tell(
      'progress',
      names.filter((name) => name !== victim),
    );
    await end(crew, victim);
    await crew.tell('progress');
    if (round % 4 === 3)
      await events[(firstEvent + (round >> 2)) % events.length]?.(crew, names).then(() => crew.tell('progress'));
    if (round % 8 !== 7) continue;
    await Promise.all(names.map((name) => restart(crew, name)));
    await crew.tell('progress');
  }
  await crew.tell('rest');
  await crew.tell('conclude');
  return stage.traces().flatMap((file) =>
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Fact),
  );
}
