/** What the imitations of other systems share. Each is a module for `node --import`, which changes Node.js's own. */
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

type Call = (...args: unknown[]) => unknown;

/** An error as the system would give it. */
export function systemError(code: string, what: unknown): Error {
  return Object.assign(new Error(`${code}: ${String(what)}`), { code });
}

/** Replaces a method by one that may call the original. */
export function override<Args extends unknown[]>(
  owner: object,
  name: string,
  by: (this: never, original: (...args: unknown[]) => unknown, ...args: Args) => unknown,
): void {
  const original = Reflect.get(owner, name) as Call;
  Reflect.set(owner, name, function (this: never, ...args: Args) {
    return by.call(this, (...given) => original.apply(this, given), ...args);
  });
  syncBuiltinESMExports();
}

/** Takes the program `flock` away. */
export function hideFlock(): void {
  override(childProcess, 'spawnSync', (spawn, command: string, ...rest: unknown[]) =>
    spawn(command === 'flock' ? '/nowhere/flock' : command, ...rest),
  );
}

/** Gives the system another name, and takes away what only Linux has. */
export function leaveLinux(platform: NodeJS.Platform): void {
  Object.defineProperty(process, 'platform', { value: platform });
  hideFlock();
  for (const name of ['readFileSync', 'readlinkSync', 'statSync']) {
    override(fs, name, (call, path: unknown, ...rest: unknown[]) => {
      if (String(path).startsWith('/proc/')) throw systemError('ENOENT', path);
      return call(path, ...rest);
    });
  }
}
