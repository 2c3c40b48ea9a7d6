/** The setups in which the rounds of restarts are played. */
import { cliOf, lastRelease } from '../../../system/processes/release.js';
import type { Setup } from './fleet.js';

/** All defaults. */
export const shared: Setup = { name: 'one directory', isApart: false };
/** As on several machines. */
export const apart: Setup = { name: 'a directory each, TCP', isApart: true };
/** The same, encrypted. */
export const keyed: Setup = { name: 'a directory each, TCP, rekey', isApart: true, hasKey: true };

/** Compiles the last release. */
export function withOlderNode(): Setup {
  return { name: `one directory, a node of release ${lastRelease}`, isApart: false, older: cliOf(lastRelease) };
}
