/** Command lines of what tries the core: help, and a word on what makes no sense, with exit status 2. */
import { parseArgs, type ParseArgsConfig } from 'node:util';

type Spec = NonNullable<ParseArgsConfig['options']>;

/** What {@link readCommandLine} finds. */
type Found<S extends Spec> = ReturnType<typeof parseArgs<{ options: S; allowPositionals: boolean }>>;

/** Reads the options, and words if there may be some. Ends the process after `--help`, and if it does not understand. */
export function readCommandLine<const S extends Spec>(usage: string, options: S, allowPositionals = false): Found<S> {
  if (process.argv.includes('--help')) {
    console.log(usage);
    process.exit(0);
  }
  return understood(usage, () => parseArgs({ options, allowPositionals }));
}

/** What comes of reading a command line further. Ends the process if that throws: with the reason, and what would do. */
export function understood<T>(usage: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`);
    process.exit(2);
  }
}

/** A positive whole number. Throws if it is none. */
export function wholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) throw new Error(`--${name}: ${text} is not a positive whole number`);
  return value;
}

/** Those that `--only` names, all if it is not there. Throws if there is none of such a name. */
export function named<T extends { readonly name: string }>(all: readonly T[], only?: readonly string[]): readonly T[] {
  const unknown = only?.find((name) => !all.some((each) => each.name === name));
  if (unknown !== undefined) throw new Error(`--only: there is no '${unknown}'`);
  return all.filter(({ name }) => only?.includes(name) ?? true);
}

/** Tells `npm run hunt` that a seed begins. So it can name the seed that fails, crashes or hangs. */
export function announce(seed: number): void {
  process.send?.(seed);
}
