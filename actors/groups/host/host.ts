/**
 * The state of a node. A node is a nact system in a domain. Its *host* runs the core (`lib/`), which has no I/O, and
 * connects it to the transport, the disk and the actors. The functions that work on a host are in node/.
 */
import type { BehaviorSubject } from 'rxjs';
import type { Logger } from 'winston';
import type { NodeEvent } from '../../../lib/events.js';
import type { Config } from '../../../lib/membership/configuration.js';
import type { TraceRecord } from '../../../lib/trace/format.js';
import type { RefCodec } from '../../storage/codec/wire-format.js';
import type { IncarnationState } from './incarnation/incarnation-state.js';
import type { LocalMember } from './local-member.js';
import type { LimitedLog } from './logging/log-limit.js';
import type { NactActor, NactSystem } from './nact/nact-internals.js';
import type { NodeClock } from './node-parts/clock.js';
import type { Inbox } from './node-parts/inbox.js';
import type { NodeLife } from './node-parts/life.js';
import type { MemberTable } from './node-parts/member-table.js';
import type { Network } from './node-parts/network.js';
import type { Observers } from './node-parts/observers.js';
import type { ShardTable } from './node-parts/shard-table.js';
import type { ResolvedOptions } from './options/options.js';
import type { Extensions } from './runtime/extensions.js';
import type { RunLoop } from './runtime/run-loop.js';
import type { Runtime } from './runtime/runtime.js';
import type { Disk } from './wal/write-ahead-log.js';

/** What a node is given at its start. None of it changes. */
interface Services {
  readonly system: NactSystem;
  /** The nact actor that runs the core: see node/transport-actor.ts. */
  readonly actor: NactActor;
  readonly options: ResolvedOptions;
  /** Time, timers, random numbers and files: real ones, or those of the test kit. */
  readonly runtime: Runtime;
  readonly log: Logger;
  /** The rate-limited log, for events that other nodes can cause in any number. */
  readonly notes: LimitedLog;
  /** Turns the refs in messages into bytes and back. */
  readonly refs: RefCodec;
}

/** A nact system in a domain. Each part owns its state. */
export interface Host extends Services {
  readonly life: NodeLife;
  /** The core, and the state that lasts as long. node/restart.ts replaces it when the node has been excluded. */
  incarnation: IncarnationState;
  /** The domain's latest configuration, from any incarnation. It completes when the node ends. */
  readonly domain: BehaviorSubject<Config | undefined>;
  readonly inbox: Inbox;
  readonly loop: RunLoop<LocalMember>;
  readonly clock: NodeClock;
  readonly network: Network;
  /** node/folder.ts sets it once the node's folder is open. A node without a directory has none. */
  disk: Disk | undefined;
  readonly members: MemberTable<LocalMember>;
  readonly shards: ShardTable;
  readonly observers: Observers<LocalMember>;
  readonly extensions: Extensions;
}

/** Puts an event into the inbox of the core, which handles it in the run loop's next turn. */
export function tell(host: Host, event: NodeEvent): void {
  host.inbox.put(event);
  host.loop.wake();
}

/** Reports a step in the merge of a partitioned group to the trace and the inspector. */
export function recordMerging({ incarnation, observers }: Host, record: TraceRecord): void {
  incarnation.trace?.record(record);
  observers.watcher?.merging(record);
}
