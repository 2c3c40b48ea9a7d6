/** A process that holds a replica of Keyv's entries while the suite runs. */
import { KeyvStore, type KeyvStoreOptions } from '../../../../actors/web/adapters/keyv.js';
import type { GroupsOptions } from '../../../../actors/index.js';
import { assignmentOf } from '../../../../bench/processes.js';
import { serve } from '../../../../bench/remote.js';

const store = new KeyvStore(...assignmentOf<[GroupsOptions, KeyvStoreOptions]>());
const served = { get: (key: string) => store.ready().then(() => store.get<string>(key)) };

/** The functions that such a process serves. */
export type KeyvPeer = typeof served;

serve(served);
