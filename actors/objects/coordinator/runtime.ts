/** What the coordinators of one type share in a process. */
import type { Observable } from 'rxjs';
import type { FullEnvironment } from '../../groups/api/index.js';
import type { LayerPort } from '../../sharding/layer.js';
import type { ShardClient } from '../client/shard-client.js';
import type { ObjectType } from '../model/definition.js';
import type { Directory } from '../model/directory.js';
import type { Notices } from '../model/notices.js';
import type { CallTarget } from '../replica/records/journals.js';
import type { RowStore } from '../replica/rows/rows.js';
import type { Runner } from '../run/run.js';
import type { Quota } from './quota.js';
import type { Turns } from './turns.js';

/** One type of objects in one process. */
export interface TypeRuntime {
  readonly env: FullEnvironment;
  readonly type: ObjectType;
  readonly port: LayerPort;
  readonly store: RowStore;
  readonly quota: Quota;
  readonly notices: Notices;
  readonly pauses: Runner['pauses'];
  readonly turns: Turns;
  /** The ids of the domain's nodes, now and after each change. */
  readonly nodes: Observable<readonly string[]>;
  readonly directory: Directory;
  refOf(key: string): unknown;
  /** The client for an object of any type. Undefined unless this system has spawned that type. */
  clientAt(target: CallTarget): ShardClient | undefined;
}
