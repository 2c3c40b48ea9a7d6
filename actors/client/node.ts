/** The entry for Node.js: the same client, with a tap that pages need not download. */
import { tapKey } from './events.js';
import { tapOfUndici } from './tap.js';

Reflect.set(globalThis, tapKey, tapOfUndici);

export * from './index.js';
