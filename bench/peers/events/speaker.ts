/** A program that takes commands and answers in lines: a word, then numbers. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { MeasurementFailed } from '../../crew.js';
import { startBound } from '../server.js';

/** A program that does not answer within this time is killed. */
const answerMillisMax = 40_000;

/** A running program. */
export class Speaker {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string, undefined>;
  #said = '';

  constructor(command: readonly string[]) {
    this.#child = startBound(command, 'pipe');
    const { stdin, stdout, stderr } = this.#child;
    if (!stdin || !stdout || !stderr) throw new MeasurementFailed('setpriv could not be started');
    for (const source of [this.#child, stdin]) source.on('error', (error: Error) => (this.#said = error.message));
    stderr.on('data', (data: Buffer) => (this.#said = data.toString().trim()));
    this.#lines = createInterface(stdout)[Symbol.asyncIterator]();
  }

  tell(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  /** The numbers of the next line that begins with this word. Throws {@link MeasurementFailed}. */
  async hear(word: string): Promise<number[]> {
    const timer = setTimeout(() => this.kill(), answerMillisMax);
    try {
      for (;;) {
        const { value = `failed to say '${word}': ${this.#said}` } = await this.#lines.next();
        const [first, ...numbers] = value.split(' ');
        if (first === word) return numbers.map(Number);
        if (first === 'failed') throw new MeasurementFailed(`a member ${value}`);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
