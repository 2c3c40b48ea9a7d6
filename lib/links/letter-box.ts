/** The letters between this node and another that are on their way out or in. Plain data: the functions are in `letters/`. */
import type { GroupId, MessageNumber, Seqno, ViewId } from '../ids.js';
import type { Context, Letter } from './messages.js';
import { Queue } from '../queue.js';

/** How much of one group's streams a node has sent or delivered, by rank of the view; absent entries are 0. */
export interface Past {
  readonly view: ViewId;
  readonly seqnos: readonly Seqno[];
}

/** What letters need to know of a group for which they wait: which of this node's own multicasts were sent. */
interface Sender {
  readonly ended: boolean;
  readonly acceptedMessage: MessageNumber;
}

/** A letter on its way out. It leaves when this node has sent its own multicasts in these groups, up to the given ones. */
interface Held {
  readonly letter: Letter;
  readonly payload: Uint8Array;
  readonly after: readonly { readonly group: Sender; readonly message: MessageNumber }[];
}

/** A letter that came in and is not handed out yet. */
interface Early {
  readonly context: Context;
  /** Null if the letter was too large. It is not handed out, but what it told of its writer's past counts. */
  readonly letter: Letter | null;
  readonly payload: Uint8Array;
}

/** The letters between this node and another. */
export interface Letters {
  readonly held: Queue<Held>;
  heldBytes: number;
  readonly early: Queue<Early>;
  earlyBytes: number;
  /** The first pieces of a letter that is too large for one message. */
  pieces: Uint8Array[];
  piecesBytes: number;
  /** What the letters so far have told of this node's past. */
  readonly told: Map<GroupId, Past>;
  /** The groups that may have moved since the last letter, by name; null: all. */
  untold: Set<string> | null;
  /** Letters that this node has taken in to be sent, and letters that it has handed out, for the trace. */
  sent: number;
  read: number;
}

/** No letters. */
export function createLetters(): Letters {
  return {
    held: new Queue(),
    heldBytes: 0,
    early: new Queue(),
    earlyBytes: 0,
    pieces: [],
    piecesBytes: 0,
    told: new Map(),
    untold: null,
    sent: 0,
    read: 0,
  };
}
