/** What the servers and the clients of the benchmark agree on. */
import type { Network } from '../processes.js';

/** What a server process is. A holder is a member of the domain that gets no requests. */
export type System = 'gateway' | 'holder' | 'bare' | 'socket.io';

/** The assignment of a server. Redis listens at the network's port. */
export interface ServerAssignment extends Network {
  readonly system: System;
  readonly shards: number;
  readonly replica: boolean;
  /** True for the default failure detector and heartbeats. Otherwise an idle side would slow the other's turn. */
  readonly hasDefaults: boolean;
  readonly modules: string;
}

/** The assignment of the process with all clients of one system. */
export interface ClientsAssignment {
  readonly system: System;
  readonly ports: readonly number[];
  readonly modules: string;
}

/** More watchers: of the one key, or each of its own. */
export interface Watchers {
  readonly count: number;
  /**
   * `thin` only searches the bytes of a socket. `own` is the system's client; `roaming` is that with all URLs, and
   * `listening` is that with events in place of values.
   */
  readonly client: 'thin' | 'own' | 'roaming' | 'listening';
  readonly hasOwnKey?: boolean;
  /** True for a view of 100 kB. */
  readonly isLarge?: boolean;
}

/** The servers of each system. */
export const servers = 3;

/** The load of calls: so many users have one call under way each, to any of so many keys. */
export const load = { users: 48, keys: 10_000 } as const;

/** The key that changes. */
export const watchedKey = 'watched';

/** Clients that come back within so many milliseconds come at once. */
export const burstMillis = 50;
