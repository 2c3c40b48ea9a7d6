/** The setups in which the rounds of restarts are played. */
import type { Setup } from './fleet.js';

/** All defaults. */
export const shared: Setup = { name: 'one directory', isApart: false };
/** As on several machines. */
export const apart: Setup = { name: 'a directory each, TCP', isApart: true };
/** The same, encrypted. */
export const keyed: Setup = { name: 'a directory each, TCP, rekey', isApart: true, hasKey: true };
