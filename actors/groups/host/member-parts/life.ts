/** What a member needs for its joins, refetches and leave, apart from its phase. member/lifecycle/ drives these. */
import { backoff } from '../../../../lib/backoff.js';
import type { Earlier } from '../../types/props.js';
import { type Deferred, unwatched } from '../../queues/deferred.js';
import type { Undelivered } from '../../queues/mailbox.js';
import type { NactParent } from '../nact/nact-internals.js';
import type { Replica } from '../replica/replica.js';
import type { FailedMessages, SystemState } from '../replica/system-state.js';
import type { Timer } from '../runtime/runtime.js';

/** A member that was in its group for at least this long joins again at once. In milliseconds. */
const calmMillis = 10_000;
/** The first and the longest back-off. In milliseconds. */
const pauseMillisMin = 250;
const pauseMillisMax = 15_000;

/** The life of one member, from its spawn to its end. */
export class MemberLife {
  /** All actors above the member's in nact's tree when it was spawned. The member leaves if one of them stops. */
  readonly ancestors: readonly NactParent[];
  /** Resolves when the member has ended. */
  readonly left: Deferred = unwatched();
  /** If set, a leave that the user asks for first awaits this function, which hands the member's work over. */
  handOver: (() => Promise<void>) | undefined;
  /** The error of the member's function. Set while the parent of the actor decides what to do about it. */
  blame: string | undefined;
  /** The member's state before the node's present incarnation. Set until the member has a state again. */
  former: FormerState | undefined;
  /** True once `readiness` has found the node ready with this member, which then had all its replicas of shards. */
  wasReady = false;
  /** The timer for the next refetch. */
  refetchTimer: Timer | undefined;
  #refetches = 0;
  #refetchedAt = 0;

  constructor(
    actor: NactParent,
    /** The prop `waitForHolders`. For a shard, the sharding layer updates it at run time. */
    public waitsForHolders: boolean,
  ) {
    this.ancestors = ancestorsOf(actor);
  }

  /** Counts a refetch, and returns how many milliseconds it has to wait. The pauses double while refetches keep coming. */
  nextRefetchPause(now: number): number {
    if (now - this.#refetchedAt > calmMillis) this.#refetches = 0;
    const pause = this.#refetches === 0 ? 0 : backoff(pauseMillisMin, pauseMillisMax, this.#refetches - 1);
    this.#refetches += 1;
    this.#refetchedAt = now + pause;
    return pause;
  }
}

/** The state of a member before its node began a new incarnation. */
export interface FormerState extends Earlier<unknown, unknown>, Undelivered {
  readonly hadState: boolean;
  readonly version: number;
  readonly systemState: SystemState | undefined;
  readonly failed: FailedMessages | undefined;
  /** The replica that had the state, if it left multicasts undelivered. */
  readonly replica: Replica | undefined;
  /** True if the member was alone in its group, so that nobody else can have changed the state since. */
  readonly wasAlone: boolean;
}

/** The actors above this one, without the system. */
function ancestorsOf({ parent }: NactParent): readonly NactParent[] {
  return parent?.parent ? [parent, ...ancestorsOf(parent)] : [];
}
