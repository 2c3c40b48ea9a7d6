/** What passes between a run and the program on each of its machines. */
import type { Failure, Fields } from '../../../verification/history/facts.js';

/** How a process is set up. It gets this as JSON, in its only argument. */
export interface Settings {
  /** The name of the process in the facts. */
  readonly process: string;
  readonly seed: number;
  /** When the run began, by the machine's monotonic clock. All times count from there. */
  readonly began: number;
  /** Without this the node uses UDP multicast, with a new port for each process. */
  readonly mesh?: { readonly listen: string; readonly advertise: string; readonly seeds: readonly string[] };
  readonly durable: boolean;
  /** The rest of the options of `groups`. */
  readonly options: {
    readonly domain: string;
    readonly key: { readonly file: string };
    readonly name?: string;
    readonly directory?: string;
    readonly voters?: number;
  };
}

/** The kinds of lines that a process prints. Each line also has its kind as `event`, and its `time`. */
export interface Told extends Pick<
  Fields,
  'shows' | 'wrote' | 'read' | 'setAside' | 'explained' | 'granted' | 'released' | 'frozen' | 'thawed'
> {
  /** An increment that began at `asked` has returned this count. */
  counted: { process: string; count: number; asked: number };
  // The run aims its faults by the rest. The checker does not see it

  /** The program is loaded, which takes seconds on a busy machine, and starts its node now. */
  loaded: { process: string };
  /** The node has given up, and its process ends now. */
  fails: { process: string; how: Failure };
  /** The address of the oldest node of the domain. */
  oldest: { process: string; address: string };
  /** The node has begun a new incarnation while a line 'halt' on its input held, and its process now stops itself. */
  halts: { process: string };
}

/** The name of the map, and of its group in the facts. */
export const group = 'map';
