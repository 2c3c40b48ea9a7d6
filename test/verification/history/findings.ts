/** What the parts of the checker share: a group with its facts, and what they find. */
import type { Excused } from '../excusing/tally.js';
import type { Fact, GroupSetup } from './facts.js';
import type { Holders } from './holders.js';

/** A broken property. */
export interface Violation {
  readonly property:
    | 'ONE-WRITER'
    | 'KEPT'
    | 'LATEST'
    | 'SET-ASIDE'
    | 'ONE-HOLDER'
    | 'RESUMES'
    | 'EXPLAINS'
    | 'RESTARTS'
    | 'RUNS'
    | 'MINORITY';
  readonly at: number;
  readonly detail: string;
}

/** A violation, or what would be one without its excuse. */
export type Finding = Violation | Excused;

/** A group with its facts. */
export interface Group extends GroupSetup {
  readonly facts: readonly Fact<'shows' | 'wrote' | 'read' | 'leased' | 'setAside' | 'explained'>[];
  readonly writes: readonly Fact<'wrote'>[];
  readonly holders: Holders;
}

/** A time of the run in words. */
export const time = (at: number): string => `${(at / 1000).toFixed(3)} s`;
