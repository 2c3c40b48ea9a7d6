/** The program of the engine's process. It serves its parent, and ends with it. */
import { statSync } from 'node:fs';
import { damagedCode } from '../../disk/engine.js';
import { LevelDatabase } from './level-database.js';
import type { EngineReply, EngineRequest } from './requests.js';

/** LevelDB gives only the text of a system error. A read past a table's end is an invalid argument. */
const codes: readonly (readonly [RegExp, string])[] = [
  [/^Corruption|^IO error: .*(No such file or directory|\.ldb: Invalid argument)$|^ENOENT(?!.*mkdtemp)/, damagedCode],
  [/No space left|not enough space/, 'ENOSPC'],
  [/quota exceeded/i, 'EDQUOT'],
  [/Permission denied/, 'EACCES'],
  [/Read-only file system/, 'EROFS'],
  [/Too many open files/, 'EMFILE'],
  [/File too large/, 'EFBIG'],
  [/^IO error: lock /, 'EBUSY'],
];

const parentMask = process.umask(0o077);
const unsent: EngineReply[] = [];
const databases = new Map<number, LevelDatabase>();

/** True if nodes of other users may take this store over: see `disk/rights.ts`. */
function isShared(path: string): boolean {
  return (statSync(path).mode & ~parentMask & 0o2020) === 0o2020;
}

async function run([, number, method, args]: EngineRequest): Promise<unknown> {
  if (method === 'load') return void (await import('classic-level'));
  if (method === 'open') {
    if (isShared(args[0] as string)) process.umask(0o007);
    databases.set(number, new LevelDatabase());
  }
  const database = databases.get(number);
  if (!database) throw new Error('the database is closed');
  try {
    return await (database[method] as (...args: unknown[]) => unknown)(...args);
  } finally {
    if (method === 'close') databases.delete(number);
  }
}

function describe(error: Error): { code: string; message: string } {
  const { code = '', message } = (error.cause ?? error) as NodeJS.ErrnoException;
  return { code: codes.find(([text]) => text.test(message))?.[1] ?? code, message };
}

function reply(...message: EngineReply): void {
  if (unsent.push(message) === 1) setImmediate(() => process.send?.(unsent.splice(0), () => undefined));
}

/** All that was confirmed is on disk, and an orderly exit would wait for compactions. */
function end(): void {
  try {
    for (const database of databases.values()) database.removeCopy();
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}

// terminals and supervisors signal the whole group, and the parent needs its stores while it leaves
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
process.on('disconnect', end);
// Deno tells of no disconnect if the parent was killed
if (process.versions.deno) setInterval(() => String(process.ppid) === process.env.NACT_ENGINE_PARENT || end(), 100);
process.on('message', (requests: EngineRequest[]) => {
  for (const request of requests) {
    run(request).then(
      (result) => reply(request[0], result),
      (error: Error) => reply(request[0], undefined, describe(error)),
    );
  }
});
