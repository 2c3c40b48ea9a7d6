/**
 * An *audience* is the other members of a view that lacks some nodes of the domain. Only they get the view's packets
 * (A1).
 *
 * A batch of steps writes the sections for all audiences into one packet, and notes where each audience's share ends.
 * `outbox.ts` then copies the shares into one packet for each node. A packet that is all for one audience goes out
 * once instead, if that audience has a channel (`channels.ts`).
 */
import type { Incarnation, Millis } from '../ids.js';

/** A node or an observer that gets packets. */
export interface Recipient {
  readonly incarnation: Incarnation;
  readonly address: string;
}

/** The recipients of a view's packets. */
export interface Audience {
  /** A hash of the view's nodes, so it is the same at each of them. */
  readonly channel: number;
  readonly recipients: readonly Recipient[];
}

/** What a sender knows of an audience's channel. */
export class Channel {
  /** The bytes of copies that the channel has saved since `countedFrom`, or would have. */
  saved = 0;
  countedFrom: Millis = Infinity;
  /** Until when the channel is worth its probes. */
  busyUntil: Millis = -Infinity;
  /** True if the audience has had a packet since the last probe. An idle group sends no probes. */
  isUsed = false;
  probeAt: Millis = -Infinity;
  probeDelay: Millis = 0;
  /** The recipients that have answered a probe, and until when that counts. */
  readonly confirmed = new Map<Incarnation, Millis>();

  constructor(public audience: Audience) {}
}

/** The audiences of the open packet, and who gets their sections by which way. */
export class Shares {
  /** In the packet's order. The sections of each audience begin at `start`, and end where the next begin. */
  readonly runs: { readonly audience: Audience; readonly start: number }[] = [];
  /** The audience of the next section. */
  next: Audience = nobody;
  /** The channels on which this node would send, by number; null if the transport has none. */
  channels: Map<number, Channel> | null = null;
  /** Inspectors and observers that get a copy of all sections for a while (A4). */
  readonly taps = new Map<Incarnation, Recipient & { readonly until: Millis }>();
  /** True if this node's own inspector reads the sections. */
  isTapped = false;
}

/** The audience of a view with a single member. */
export const nobody: Audience = { channel: 0, recipients: [] };
