/**
 * The plan of a measurement: points, contenders at each point, and duration.
 *
 * A point fixes everything that a baseline and the library have in common: bytes of a message, senders, and number of
 * members. A contender is one way to deliver these messages. In each round all contenders of a point run one after the
 * other. So each is compared with a baseline from the same minutes on the same machine.
 */
import type { PeerName } from './peers/catalogue.js';

/** Orders of delivery. `uniform` is total order that delivers a message only when all members have it. */
export const orders = ['fifo', 'causal', 'total', 'uniform'] as const;
export type OrderChoice = (typeof orders)[number];

/** Transports of the library between processes of one machine. */
export const transports = ['udp', 'tcp'] as const;

/** The same, or `threads`: the members are worker threads of one process, with the default transport. */
export const ways = [...transports, 'threads'] as const;
export type Way = (typeof ways)[number];

/**
 * The senders: the oldest member, which sequences the total order; a member that is not the oldest; or all members.
 */
export const senderChoices = ['one', 'other', 'all'] as const;
export type SenderChoice = (typeof senderChoices)[number];

/** Messages: bytes, or small objects like changes of a table. */
export const valueChoices = ['bytes', 'objects'] as const;
export type ValueChoice = (typeof valueChoices)[number];

/** Size of the datagrams that small objects are compared with. */
export const objectBytes = 64;

/** How the library's user sends: with `multicast`, which returns a receipt, or with nact's own `dispatch`. */
export const throughChoices = ['multicast', 'dispatch'] as const;
export type ThroughChoice = (typeof throughChoices)[number];

/** The conditions under which contenders are compared. */
export interface Point {
  /** Size of a message; for objects, of the datagrams that they are compared with. */
  readonly bytes: number;
  readonly values: ValueChoice;
  readonly senders: SenderChoice;
  readonly members: number;
}

/** One way to deliver a message to all. */
export type Contender =
  /** One datagram for each message, without a protocol: the baseline for all ratios. */
  | { readonly kind: 'raw' }
  /** As many messages in a datagram as fit, packed by hand, without a protocol: the upper limit. */
  | { readonly kind: 'packed' }
  /** The same, but each process copies each message once. Any system that hands messages on has to do that. */
  | { readonly kind: 'copied' }
  /** Another system. Its client for Node.js is in the folder `modules`. */
  | { readonly kind: 'peer'; readonly peer: PeerName; readonly modules: string }
  | GroupsContender;

/** True if everything is encrypted; `rekey` if messages are encrypted a second time, with a group key. */
export type Keyed = boolean | 'rekey';

/** This library. */
export interface GroupsContender {
  readonly kind: 'groups';
  readonly order: OrderChoice;
  readonly transport: Way;
  readonly through: ThroughChoice;
  readonly keyed: Keyed;
}

/** Duration and repetition. */
export interface Effort {
  readonly rounds: number;
  /** Time before the measurement, in which code is compiled and windows fill. */
  readonly warmUpMillis: number;
  readonly measuredMillis: number;
  /** Number of messages in a trial, instead of the measured time; null to measure by time. */
  readonly multicasts: number | null;
  /** Duration of one trial in the search for a baseline's window, and trials for each window. */
  readonly sweepMillis: number;
  readonly sweepPasses: number;
  /** Windows to try for the baselines, in datagrams. */
  readonly windows: readonly number[];
}

/** A contender at a point: the subject of a trial. */
export interface Measurement {
  readonly point: Point;
  readonly contender: Contender;
}

/** The plan of one run. */
export interface Plan {
  /** The measurements of each round, in order. */
  readonly measurements: readonly Measurement[];
  readonly effort: Effort;
  /** The folder for CPU profiles of the processes. */
  readonly profiles: string | undefined;
}

/** Choices from which a plan's points and contenders follow. */
export interface Choices {
  readonly sizes: readonly number[];
  readonly values: readonly ValueChoice[];
  readonly senders: readonly SenderChoice[];
  readonly members: readonly number[];
  readonly orders: readonly OrderChoice[];
  readonly transports: readonly Way[];
  readonly throughs: readonly ThroughChoice[];
  /** Without a key, with a key, or with a group key in addition; or several of these. */
  readonly keyed: readonly Keyed[];
  /** True to include the packed baselines. */
  readonly limit: boolean;
}

/** Every contender at every point of these choices. The raw baseline comes first at each point. */
export function measurementsOf(choices: Choices): Measurement[] {
  const contenders = contendersOf(choices);
  return pointsOf(choices).flatMap((point) => contenders.map((contender) => ({ point, contender })));
}

function pointsOf(choices: Choices): Point[] {
  return choices.members.flatMap((members) =>
    choices.senders.flatMap((senders) =>
      choices.values.flatMap((values) => {
        const sizes = values === 'objects' ? [objectBytes] : choices.sizes;
        return sizes.map((bytes) => ({ bytes, values, senders, members }));
      }),
    ),
  );
}

function contendersOf({ limit, orders, transports, throughs, keyed: keys }: Choices): Contender[] {
  const baselines: Contender[] = limit ? [{ kind: 'raw' }, { kind: 'packed' }, { kind: 'copied' }] : [{ kind: 'raw' }];
  const ours = orders.flatMap((order) =>
    transports.flatMap((transport) =>
      throughs.flatMap((through) =>
        keys.map((keyed) => ({ kind: 'groups' as const, order, transport, through, keyed })),
      ),
    ),
  );
  return [...baselines, ...ours];
}

/** The indices of the sending processes. Process 0 is the oldest member. */
export function sendersOf(point: Point): number[] {
  switch (point.senders) {
    case 'one':
      return [0];
    case 'other':
      return [1];
    case 'all':
      return Array.from({ length: point.members }, (_, index) => index);
  }
}

/** A contender's name in tables. */
export function nameOf(contender: Contender): string {
  if (contender.kind === 'peer') return contender.peer;
  if (contender.kind !== 'groups') return contender.kind;
  const { order, transport, through, keyed } = contender;
  const under = keyed === 'rekey' ? keyed : keyed ? 'key' : '';
  const besides = [transport === 'udp' ? '' : transport, through === 'multicast' ? '' : through, under];
  return [order, ...besides].filter(Boolean).join('-');
}

/** A point in words. */
export function describePoint({ bytes, values, senders, members }: Point): string {
  return `${values === 'objects' ? 'objects' : `${bytes} B`}, ${senders} of ${members} sending`;
}
