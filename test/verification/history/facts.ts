/**
 * What a run writes down for the checker: what callers were told, and what the test did to processes, disks and network.
 * No fact speaks of lineages, views or traces, so a run of real processes can give them too.
 *
 * A machine runs one process at a time. Each process has a name that no other process of the run has, and each write a
 * name that no other write has, such as the key that it adds to a map. Nothing deletes a write.
 */

/** Why a node gave up by itself. `refused`: a living node has its name. `displaced`: its logs are of another history. */
export type Failure = 'refused' | 'displaced' | 'failed';

/** The fields of each kind of fact. Times are milliseconds of one clock. */
export interface Fields {
  // What the test did

  /**
   * `name` is the node's, by default the machine's. Processes of a machine with the same `port` have one address. Those with
   * the same `system` have no reboot and no new container between them. By default they share both.
   */
  started: { process: string; machine: string; name?: string; port?: number; system?: number };
  /** The process was asked to leave in good order. `ended` follows. */
  stopping: { process: string };
  /** A loss of power kills. */
  ended: { process: string; how: 'killed' | 'stopped' | Failure };
  frozen: { process: string };
  thawed: { process: string };
  /** The machine's disk is empty from now on. */
  wiped: { machine: string };
  /** From now on exactly these directions carry nothing. */
  network: { cuts: readonly (readonly [from: string, to: string])[] };
  /** From now on a forwarder refuses the connections to this machine, or no longer does. The machine's own ones pass. */
  forwarder: { machine: string; refuses: boolean };
  /** An operator had these machines go on. */
  forced: { machines: readonly string[] };
  /** The run is over. Without this fact it ends with the last one. */
  finished: object;

  // What callers were told

  /** The process's own replica has changed. {@link changeOf} gives the two lists. */
  shows: { process: string; group: string; gained: readonly string[]; lost: readonly string[] };
  /**
   * A write that began at `asked` is confirmed. `saw` lists the writes in its result. Without `saw`, the result is the
   * process's replica, so `shows` comes first. A process with neither saw nothing that can be judged.
   */
  wrote: { process: string; group: string; write: string; asked: number; saw?: readonly string[] };
  /** The same for a read that promises every completed write, such as `fetch`. */
  read: { process: string; group: string; asked: number; saw?: readonly string[] };
  /** A read under a lease. `about`: it looked for this write alone, as `map.latest` does. */
  leased: { process: string; group: string; asked: number; saw: readonly string[]; about?: string };
  /** The process has logged an error, and has these writes in `domain(system).setAside`. */
  setAside: { process: string; group: string; writes: readonly string[] };
  /** At the time `when`, the process has logged that its history with writes gives way to another. */
  gaveWay: { process: string; when: number };
  /** What `explain` says at a member of a group that has had no write within the bound. */
  explained: { process: string; group: string; waiting: readonly string[] };
  /** An exclusive lock is granted, and its `lost` has not aborted. */
  granted: { process: string; lock: string; fence: number; asked: number };
  /** The holder is about to release, or its `lost` has aborted. */
  released: { process: string; lock: string; fence: number };
}

/** A fact of one of these kinds, with its time. */
export type Fact<Kind extends keyof Fields = keyof Fields> = {
  [Each in Kind]: Readonly<Fields[Each] & { kind: Each; at: number }>;
}[Kind];

/** A group that the run writes to. Each of its members has to try a write several times within `Setup.bound`. */
export interface GroupSetup {
  readonly name: string;
  readonly isDurable: boolean;
  /** The machines whose processes hold a replica; default: all. */
  readonly members?: readonly string[];
}

/** How the deployment is set up, and how patient the checker is. */
export interface Setup {
  /** One for each voter. */
  readonly machines: readonly string[];
  /** A voter's machine and a spare one. Each can replace the other. */
  readonly twins?: readonly [string, string];
  /** Further machines, whose nodes have no vote. */
  readonly nonVoters?: readonly string[];
  /** True if the nodes are told the number of machines. */
  readonly hasVoters: boolean;
  /** True if each node has a `directory`. */
  readonly hasDisks: boolean;
  readonly groups: readonly GroupSetup[];
  /** The time that a running process may take to notice that it is cut off. */
  readonly notice: number;
  /** The time within which writes have to resume. */
  readonly bound: number;
}

/** The facts of some kinds. */
export function only<Kind extends keyof Fields>(facts: readonly Fact[], ...kinds: Kind[]): Fact<Kind>[] {
  return facts.filter(({ kind }) => (kinds as string[]).includes(kind)) as Fact<Kind>[];
}

/** How a process has ended whose node gave up after it logged these errors. */
export function failureBy(errors: readonly string[]): Failure {
  if (errors.some((line) => /holds another history|the running members have begun .* anew/.test(line)))
    return 'displaced';
  return errors.at(-1)?.includes('a living node of this name') ? 'refused' : 'failed';
}

/** The writes in the states that a node has set aside: the items of lists, and the keys of maps. */
export function writesIn(setAside: ReadonlyMap<string, unknown>): string[] {
  return [...setAside.values()].flatMap((state) => (state instanceof Map ? [...state.keys()] : state) as string[]);
}

/** The lists for a `shows` fact, or undefined if nothing has changed. */
export function changeOf(
  before: ReadonlySet<string>,
  now: ReadonlySet<string>,
): Pick<Fields['shows'], 'gained' | 'lost'> | undefined {
  const gained = [...now].filter((write) => !before.has(write));
  const lost = before.size + gained.length === now.size ? [] : [...before].filter((write) => !now.has(write));
  return gained.length + lost.length > 0 ? { gained, lost } : undefined;
}
