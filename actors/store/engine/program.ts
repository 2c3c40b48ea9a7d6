/** Finds the program of the engine's process. The build leaves this module beside it. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Throws if there is none. */
export function findProgram(): string {
  // tools that trace a server's files follow this form
  const beside = String(new URL('./level-process.js', import.meta.url));
  if (/^file:.*\/level-process\.js$/.test(beside) && existsSync(fileURLToPath(beside))) return fileURLToPath(beside);
  // this module is part of a bundle
  const manifest = createRequire(import.meta.url).resolve(['nact-groups', 'package.json'].join('/'));
  return join(dirname(manifest), 'dist/actors/store/engine/level-process.js');
}
