/** A member of a group with a replicated state, in a process of its own. It reports the times of its events. */
import { start } from 'nact';
import {
  groups,
  leave,
  leaveDomain,
  read,
  ready,
  spawnReplicated,
  status,
  udpMulticast,
  views,
} from '../../actors/index.js';
import type { GroupRef } from '../../actors/index.js';
import { millis } from '../clock.js';
import { assignmentOf } from '../processes.js';
import type { Network } from '../processes.js';
import { serve } from '../remote.js';

/** The assignment of the process. */
export interface NodeAssignment extends Network {
  readonly name: string;
  /** Size of the state with which a bootstrapper begins. */
  readonly stateBytes: number;
}

/** The times at which this member joined, in milliseconds of the machine's monotonic clock. */
export interface Arrival {
  /** The member began to join the domain. */
  readonly startedAt: number;
  /** The member had its first view with the state. */
  readonly activeAt: number;
  /** Bytes of the state. */
  readonly bytes: number;
}

type State = ReadonlyMap<number, Uint8Array>;
interface SeenView {
  readonly members: string;
  readonly at: number;
}

/** Size of one entry of the state. */
const entryBytes = 1000;

const { name, stateBytes, domain, address, port } = assignmentOf<NodeAssignment>();
const initialState: State = new Map(
  Array.from({ length: Math.ceil(stateBytes / entryBytes) }, (_, key) => [key, new Uint8Array(entryBytes).fill(key)]),
);
const startedAt = millis();
const system = start({ name }, groups({ domain, name, transport: udpMulticast({ address, port }), insecure: true }));
await ready(system);

let seen: SeenView[] = [];
const waiting = new Set<() => void>();
let ref = join();

function join(): GroupRef<never, State> {
  const joined = spawnReplicated(system, (state: State) => state, 'bench', { initialState, immutable: true });
  views(joined).subscribe(({ members }) => {
    seen.push({ members: namesOf(members.map((member) => member.name)), at: millis() });
    for (const look of waiting) look();
  });
  return joined;
}

function namesOf(names: readonly string[]): string {
  return [...names].sort().join();
}

/** Resolves with the time when the member takes part. */
function active(): Promise<number> {
  return new Promise((resolve) => {
    status(ref).subscribe((now) => now === 'active' && resolve(millis()));
  });
}

const arrivedAt = await active();

const served = {
  /** The times at which this process joined. */
  async arrived(_: null): Promise<Arrival> {
    const bytes = await read(ref, (state) => [...state.values()].reduce((sum, { length }) => sum + length, 0));
    return { startedAt, activeAt: arrivedAt, bytes };
  },
  /** Forgets all earlier views. */
  forget(_: null): void {
    seen = [];
  },
  /** Resolves with the time at which this member saw a new view with exactly these members. */
  view(names: readonly string[]): Promise<number> {
    const wanted = namesOf(names);
    return new Promise((resolve) => {
      const look = (): void => {
        const found = seen.find(({ members }) => members === wanted);
        if (!found) return;
        waiting.delete(look);
        resolve(found.at);
      };
      waiting.add(look);
      look();
    });
  },
  /** Leaves the group. Returns the times at which the leave began and ended. */
  async leave(_: null): Promise<{ readonly from: number; readonly to: number }> {
    const from = millis();
    await leave(ref);
    return { from, to: millis() };
  },
  /** Joins the group again. Returns the times at which the join began and the state was there. */
  async join(_: null): Promise<{ readonly from: number; readonly to: number }> {
    const from = millis();
    ref = join();
    return { from, to: await active() };
  },
  /** Leaves the domain. Returns the times at which the leave began and ended. */
  async leaveDomain(_: null): Promise<{ readonly from: number; readonly to: number }> {
    const from = millis();
    await leaveDomain(system);
    return { from, to: millis() };
  },
};

/** The functions that such a process serves. */
export type ChangesNode = typeof served;

serve(served);
