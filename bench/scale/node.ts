/** A node with a member in each of many groups, in a process of its own. Needs the option --expose-gc. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { dispatch, start } from 'nact';
import type { Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import winston from 'winston';
import { domain as domainOf, groups, multicast, ready, spawnReplicated, udpMulticast } from '../../actors/index.js';
import type { GroupRef, View } from '../../actors/index.js';
import { millis } from '../clock.js';
import { assignmentOf } from '../processes.js';
import type { Network } from '../processes.js';
import { serve } from '../remote.js';

/** The assignment of the process. */
export interface NodeAssignment extends Network {
  readonly name: string;
  /** The detector's heartbeat, in milliseconds. Its timeout is ten heartbeats. */
  readonly heartbeat: number;
}

/** The pause between two multicasts that show whether the domain answers, in milliseconds. */
const pulseMillis = 20;
/** A loop over all groups lets the node work after so many. Otherwise the process would stand still for a timeout. */
const groupsPerTurn = 500;

const { name, heartbeat, domain, address, port } = assignmentOf<NodeAssignment>();
const refs: GroupRef<number, number>[] = [];
/** The size of each group's view, and the number of groups of each size. */
const sizes: number[] = [];
const groupsOfSize = new Map<number, number>();
let system: Ref<never>;
let wanted = 0;
let delivered = 0;
/** Depends on all deliveries and their order. */
let checksum = 0;
let isPulsing = false;
let news: () => void = () => undefined;

function take(state: number, message: number): number {
  if (message === 0) return state;
  delivered += 1;
  checksum = (Math.imul(checksum, 31) + message) | 0;
  news();
  return state + 1;
}

/** A member gets a view only when it has the state. */
function onView(_: number, { group, members }: View): undefined {
  const index = Number(group.slice('group-'.length));
  const before = sizes[index] ?? 0;
  sizes[index] = members.length;
  groupsOfSize.set(before, (groupsOfSize.get(before) ?? 0) - 1);
  groupsOfSize.set(members.length, (groupsOfSize.get(members.length) ?? 0) + 1);
  news();
}

/** Resolves with the time at which the condition holds. */
function when(holds: () => boolean): Promise<number> {
  return new Promise((resolve) => {
    news = () => void (holds() && resolve(millis()));
    news();
  });
}

const served = {
  /** Joins the domain. */
  async enter(_: null): Promise<void> {
    const detector = { heartbeat, timeout: 10 * heartbeat };
    // every survivor would warn of the kill
    const logger = winston.createLogger({
      level: 'error',
      transports: [new winston.transports.Console({ stderrLevels: ['error'] })],
    });
    system = start(
      { name },
      groups({ domain, name, detector, logger, transport: udpMulticast({ address, port }), insecure: true }),
    );
    await Promise.all([served.spawn(1), ready(system)]);
  },
  /** Spawns members of so many more groups. */
  async spawn(count: number): Promise<void> {
    wanted += count;
    for (let i = 0; i < count; i++) {
      if ((i + 1) % groupsPerTurn === 0) await nextTurn();
      sizes.push(0);
      refs.push(
        spawnReplicated(system, take, `group-${refs.length}`, { initialState: 0, onView, whileWedged: 'queue' }),
      );
    }
  },
  /** Resolves with the time at which all groups have this many members. */
  sized: (members: number): Promise<number> => when(() => groupsOfSize.get(members) === wanted),
  /** Multicasts in the first group until `rest`. Resolves with the longest wait for all members to have a message. */
  async pulse(_: null): Promise<number> {
    let longest = 0;
    for (isPulsing = true; isPulsing;) {
      const due = millis() + pulseMillis;
      await sleep(pulseMillis);
      await multicast(refs[0] as GroupRef<number>, 0).stable;
      longest = Math.max(longest, millis() - due);
    }
    return longest;
  },
  rest(_: null): void {
    isPulsing = false;
  },
  /** Multicasts so many messages in each group. */
  async send(count: number): Promise<void> {
    for (const [at, ref] of refs.entries()) {
      if ((at + 1) % groupsPerTurn === 0) await nextTurn();
      for (let i = 0; i < count; i++) dispatch(ref, process.pid + i);
    }
  },
  /** Resolves with the time at which this many messages have been delivered here. */
  delivered: (count: number): Promise<number> => when(() => delivered === count),
  checksum: (_: null): number => checksum,
  /** The name of the domain's oldest node. */
  oldest: async (_: null): Promise<string | undefined> => (await firstValueFrom(domainOf(system).views)).nodes[0]?.name,
  /** How often this node has suspected another. */
  suspicions: (_: null): number => domainOf(system).statistics()['suspicions'] ?? NaN,
  /** The processor time so far, in milliseconds. */
  cpu(_: null): number {
    const { user, system: kernel } = process.cpuUsage();
    return (user + kernel) / 1000;
  },
  /** Bytes of heap in use. Collects garbage first. */
  heap(_: null): number {
    if (!globalThis.gc) throw new Error('started without --expose-gc');
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  },
};

/** The functions that such a process serves. */
export type ScaleNode = typeof served;

serve(served);
