/** A process that holds a replica of Keyv's entries while the suite runs. */
import { KeyvStore } from '../../../actors/adapters/keyv.js';
import type { GroupsOptions } from '../../../actors/index.js';
import { assignmentOf } from '../../../bench/processes.js';
import { serve } from '../../../bench/remote.js';

const store = new KeyvStore(assignmentOf<GroupsOptions>());
const served = { get: (key: string) => store.get<string>(key) };

/** The functions that such a process serves. */
export type KeyvPeer = typeof served;

serve(served);
