/** What the control plane asks of its caller: messages to send, probes to make, and news for the data plane. */
import type { NodeId } from '../ids.js';
import type { ControlMessage } from './messages.js';
import type { ConfigChange, Config, Profile } from './configuration.js';

/**
 * What the next incarnation of a node does after an operator has ended this one: `found` bootstraps the domain anew,
 * `join` joins the new domain. Both keep their states. For `found`, start it with the option `bootstraps`.
 */
export type Forced = 'found' | 'join';

/**
 * Where a message goes. With `again`, an earlier datagram like it seems to have been lost, so the message also goes by
 * every other route (W1).
 */
export type Destination =
  | { readonly kind: 'all'; readonly again: boolean }
  | { readonly kind: 'node'; readonly id: NodeId; readonly address: string; readonly again: boolean };

/** The sender of a packet, as the header and the transport name it. */
export type Sender = Pick<Profile, 'incarnation' | 'address'>;

/** What the control plane wants its caller to do or to know, in order. */
export type ControlOutput =
  | { readonly kind: 'send'; readonly to: Destination; readonly message: ControlMessage }
  /**
   * The domain's next configuration, which always contains this node. There is one such output for each configuration
   * change, in order and without a gap. For the first configuration of a node, which the node learns whole,
   * `configChange` is null.
   */
  | { readonly kind: 'installed'; readonly config: Config; readonly configChange: ConfigChange | null }
  /** This node is in the domain. Comes right after its first `installed`. */
  | { readonly kind: 'joined' }
  /**
   * The domain goes on without this node, so the node's data plane stops at once. `config` is the first configuration
   * without this node or, if the node cannot get that one any more, the last configuration with it. The control plane
   * goes on serving until `restart`.
   */
  | { readonly kind: 'excluded'; readonly why: string; readonly config: Config }
  /** A graceful leave is complete. */
  | { readonly kind: 'left' }
  /** This incarnation has ended. Another one may start. `isDisplaced`: its writes have lost against another history. */
  | { readonly kind: 'restart'; readonly why: string; readonly forced?: Forced; readonly isDisplaced?: true }
  /** The domain does not go on as the operator has told it to. */
  | { readonly kind: 'force-refused'; readonly why: string }
  /** The domain refuses this node, and would refuse its other incarnations too. */
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'group-refused'; readonly group: string; readonly why: string }
  /** `hasCrashed` is true if more than silence speaks against the node: its stream or its port has closed. */
  | {
      readonly kind: 'suspect';
      readonly who: NodeId;
      readonly why: string;
      readonly address: string;
      readonly hasCrashed: boolean;
    }
  | { readonly kind: 'unsuspect'; readonly who: NodeId }
  /** This node has lost touch with a quorum, or is in touch with one again. */
  | { readonly kind: 'quorate' }
  /** Ask the system whether the node's process is dead. `noteDeath` takes the answer if it is. */
  | { readonly kind: 'confirm'; readonly who: NodeId; readonly process: string }
  /** Leave this letter in a node's letterbox. `notePosted` takes the answer. */
  | {
      readonly kind: 'post';
      readonly to: NodeId;
      readonly letterbox: string;
      readonly serial: number;
      readonly letter: Uint8Array;
    }
  /** Keep liveness connections to these addresses only; a crash breaks them. */
  | { readonly kind: 'tether'; readonly to: readonly string[] }
  /** Find out whether a process listens at this address. `noteProbe` takes the answer. `isKnown`: a node has been there. */
  | { readonly kind: 'probe'; readonly to: string; readonly isKnown?: boolean }
  /**
   * Find out whether a process of this machine has the domain open and has not read the earlier packets. `onLocalProbe`
   * takes the answer.
   */
  | { readonly kind: 'look' }
  | { readonly kind: 'log'; readonly level: LogLevel; readonly message: string; readonly fields: LogFields };

/** How much a line of the log matters. */
export type LogLevel = 'error' | 'warn' | 'info' | 'debug';
/** What a line of the log is about. */
export type LogFields = Readonly<Record<string, string | number | boolean>>;
