/** The props of a member that are no code, and that only its own node needs. `GroupSettings` has those that all members share. */
import type { GroupSettings } from '../../../../lib/membership/configuration.js';
import type { ReplicatedProps } from '../../types/props.js';

/** The props of one member, with their defaults filled in. */
export interface LocalProps {
  /** Undefined without the prop `digests`. */
  readonly digests: Digests | undefined;
  /** True if the member looks for differences from other replicas and from its log: the prop `compare`. */
  readonly isCompared: boolean;
  readonly snapshotEvery: number | undefined;
  /** Whether to refuse or queue multicasts while the member is cut off from most of its domain; undefined if the user has not chosen. */
  readonly whileWedged: 'refuse' | 'queue' | undefined;
  /** How many multicasts of the member may wait to be sent. */
  readonly queueLengthMax: number;
}

/** The settings for comparing digests of the replicas' states: see member/repairing/digests.ts. */
export interface Digests {
  /** The number of positions between two comparisons. */
  readonly every: number;
  /** True if the log already says that the state is too large. */
  warned: boolean;
}

/** The local props of a member that is spawned with these checked props. */
export function localPropsOf(
  { digests, compare, snapshotEvery, whileWedged }: Omit<ReplicatedProps<unknown, unknown>, 'onDirect'>,
  { kind, order, mode }: GroupSettings,
  queueLengthMax: number,
): LocalProps {
  return {
    digests: digests ? { every: digests, warned: false } : undefined,
    isCompared: kind === 'replicated' && order === 'total' && mode !== 'partitionable' && compare !== false,
    snapshotEvery,
    whileWedged,
    queueLengthMax,
  };
}
