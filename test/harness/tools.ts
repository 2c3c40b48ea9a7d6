/** Finds the programs of .ci/package.json. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

/** Found from a package, because a copy of the build has a link to the packages and no .ci. */
const folder = path.join(createRequire(import.meta.url).resolve('rxjs/package.json'), '../../../.ci/node_modules');

/** A path among the installed tools. Throws if they are not installed, so that no test is skipped for that. */
export function toolFile(name: string): string {
  if (!existsSync(folder)) throw new Error(`${folder} is missing: run node .ci/tools.mjs`);
  return path.join(folder, name);
}
