/**
 * Loaded before a member (`node --import`): takes back the flags that have sized its heap. The heap stays as it is. But V8
 * refuses cached code under other flags than those that made it, so the member would compile all its code anew.
 */
import { setFlagsFromString } from 'node:v8';

setFlagsFromString('--min-semi-space-size=0 --max-semi-space-size=0');
