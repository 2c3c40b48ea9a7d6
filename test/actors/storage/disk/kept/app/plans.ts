/** How release 0.6.0 has written each archive of the program. */

/** One archive. It holds the directory `data`, and `confirmed.json`. */
export interface Plan {
  /** The names of the processes, which share the directory. */
  readonly nodes: readonly string[];
  readonly voters?: number;
  /** How many of that release's two switches the domain has made. Objects need the first. */
  readonly switches: 0 | 1 | 2;
  /** `killed` means by SIGKILL, under load, with a shared log. */
  readonly end: 'stopped' | 'killed';
  /** True if the archive also holds the directory `backup`, from before the load. */
  readonly hasBackup?: true;
}

/** The plans, by the names of their archives. */
export const plans: Readonly<Record<string, Plan>> = {
  'app-unswitched-stopped': { nodes: ['a'], switches: 0, end: 'stopped', hasBackup: true },
  'app-unswitched-killed': { nodes: ['a', 'b', 'c'], voters: 3, switches: 0, end: 'killed' },
  'app-switched-stopped': { nodes: ['a', 'b', 'c'], voters: 3, switches: 1, end: 'stopped', hasBackup: true },
  'app-switched-killed': { nodes: ['a', 'b', 'c'], voters: 3, switches: 1, end: 'killed' },
  'app-switched-twice-killed': { nodes: ['a', 'b'], switches: 2, end: 'killed', hasBackup: true },
};

/** What the writer knew to be on disk when it ended. */
export interface Confirmed {
  readonly counts: number[];
  transfers: number;
}
