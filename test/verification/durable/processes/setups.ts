/** The setups in which the rounds of restarts are played. */
import path from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Stage } from '../../../harness/stage.js';
import { compile, previousRelease } from '../../../system/processes/release.js';
import type { Setup } from './fleet.js';

/** All defaults. */
export const shared: Setup = { name: 'one directory', isApart: false };
/** As on several machines. */
export const apart: Setup = { name: 'a directory each, TCP', isApart: true };
/** The same, encrypted. */
export const keyed: Setup = { name: 'a directory each, TCP, rekey', isApart: true, hasKey: true };

/** Compiles the previous release for as long as the stage lasts; or says why there is none. */
export function withOlderNode(stage: Stage): Setup | { readonly why: string } {
  const release = previousRelease();
  if ('why' in release) return release;
  const owner = { teardown: (action: () => void) => stage.defer(action) } as ExecutionContext;
  const older = path.join(compile(owner, release.commit), 'actors/tools/cli.js');
  return { name: `one directory, a node of ${release.name}`, isApart: false, older };
}
