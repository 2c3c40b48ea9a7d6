/** The options with which users start a node. */
import type { Logger } from 'winston';
import type { Traced } from '../../../lib/trace/format.js';
import type { TransportFactory } from '../../../transport/transport.js';

/**
 * Times of the failure detector, in milliseconds. Each may be at most 3,600,000 (an hour).
 *
 * @example
 * ```ts
 * // for machines that are often busy: suspects nodes later, and also notices real failures later
 * start(groups({ domain: 'shop', detector: { timeout: 5000, heartbeat: 500 } }));
 * ```
 */
export interface DetectorOptions {
  /** A node that has sent nothing for this long sends a sign of life. Default 100. */
  readonly heartbeat?: number | undefined;
  /**
   * A node that has not been heard for this long is suspected. Default 1000. A killed process is noticed sooner,
   * because its connections break.
   */
  readonly timeout?: number | undefined;
  /**
   * The timeout grows up to this limit for a node that was silent for long before, and while the event loop of that
   * node or of this one is late. Default: three times `timeout`. Set it to the same value as `timeout` to keep the
   * timeout fixed.
   */
  readonly timeoutMax?: number | undefined;
  /**
   * How long a starting node looks for its domain before it bootstraps one. Default: 400 if the operating system shows
   * that no other node is there, else 1.5 times `timeout`.
   */
  readonly discovery?: number | undefined;
}

/**
 * Limits of a node.
 *
 * @example
 * ```ts
 * // for little memory: queues are full sooner, and a member that is 10 s behind fetches the state instead
 * start(groups({ domain: 'shop', limits: { queueBytesMax: 4 * 1024 * 1024, behindMax: 10_000 } }));
 * ```
 */
export interface LimitOptions {
  /**
   * Bytes that all sending nodes together may have on the network at once. Default: four fifths of the socket's receive
   * buffer, but at least 128 KiB and at most 4 MiB.
   */
  readonly windowBytes?: number | undefined;
  /** Multicasts that may wait to be sent, for each group. Default 65,536. */
  readonly queueLengthMax?: number | undefined;
  /** Bytes of the multicasts that may wait to be sent, for each group. Default 64 MiB. */
  readonly queueBytesMax?: number | undefined;
  /** Size of one encoded message. Default 16 MiB, at most 64 MiB. */
  readonly messageBytesMax?: number | undefined;
  /** Senders wait while an actor has more bytes than this delivered but not yet applied. Default 16 MiB. */
  readonly backlogBytesMax?: number | undefined;
  /**
   * A member whose actor or disk makes senders wait for this long leaves its group and comes back with the group's
   * state. In milliseconds, at least 10. If all members are slow, one of them stays and keeps the state. Default: senders
   * wait for as long as it takes, unless a disk hangs.
   */
  readonly behindMax?: number | undefined;
  /** Memory for the durable objects of all types, at least 1,024 bytes. The others are read from disk. Default 40 MiB. */
  readonly cacheBytesMax?: number | undefined;
}

/**
 * A key of 32 random bytes: the bytes themselves, or text with 64 hexadecimal digits or base64.
 *
 * @example
 * ```ts
 * import { randomBytes } from 'node:crypto';
 * const key: Key = randomBytes(32).toString('hex'); // or `npx nact-groups keys generate`
 * ```
 */
export type Key = Uint8Array | string;

/**
 * Where a node gets its keys. It encrypts with the first key and accepts all of them.
 *
 * A key file has one key on each line; `#` begins a comment. Only its owner may have access to the file. The node reads
 * the file again when it changes.
 *
 * @example
 * ```ts
 * const inFile: KeyOption = { file: '/etc/shop/keys' }; // the node notices changes to the file
 * const changing: KeyOption = [key, 'b'.repeat(64)]; // encrypts with the first, still accepts the other
 * ```
 */
export type KeyOption =
  | Key
  | readonly Key[]
  | { readonly file: string }
  | (() => Key | readonly Key[] | Promise<Key | readonly Key[]>);

/**
 * A node as it describes itself to `authorize`.
 *
 * @example
 * ```ts
 * // Refuses a test machine that is started for the live shop by mistake.
 * const isOurs = ({ name, metadata }: ClaimingNode) => metadata['stage'] === 'live' || `${name} is not live`;
 * start(groups({ domain: 'shop', metadata: { stage: 'live' }, authorize: ({ node }) => isOurs(node) }));
 * ```
 */
export interface ClaimingNode {
  readonly name: string;
  /** `name#incarnation`. */
  readonly id: string;
  readonly address: string;
  /** The node's option `metadata`. */
  readonly metadata: Readonly<Record<string, string>>;
  /**
   * The node's option `groups`: the node joins no other groups. Undefined if the node was started without that option.
   */
  readonly groups: readonly string[] | undefined;
}

/**
 * What a node asks permission for: to join the domain (`join`), to join a group (`group`), or to send a request to a
 * group without being its member (`request`).
 *
 * The command `nact-groups force` asks as a node that wants to join, with `force: true`. An operator who reads or
 * changes data asks twice for each request: to join the domain, and to join the group. Both questions have an
 * `operation`, whose `action` is a name such as `map.set`.
 *
 * @example
 * ```ts
 * const mayEnter = (request: AuthorizeRequest): boolean | string =>
 *   request.kind !== 'group' || request.group !== 'ledger' || request.node.name.startsWith('server-') || 'servers only';
 * start(groups({ domain: 'shop', authorize: mayEnter }));
 * ```
 */
export type AuthorizeRequest = (
  | { readonly kind: 'join'; readonly node: ClaimingNode; readonly force?: true }
  | { readonly kind: 'group' | 'request'; readonly node: ClaimingNode; readonly group: string }
) & { readonly operation?: { readonly action: string; readonly changes: boolean } };

/**
 * Options of `groups`.
 *
 * @example
 * ```ts
 * const options: GroupsOptions = {
 *   domain: 'shop',
 *   name: 'till-1',
 *   transport: tcp({ listen: '0.0.0.0:7000', dns: 'shop.internal:7000' }),
 *   key: { file: '/etc/shop/keys' },
 *   rekey: true, // a node that has left cannot read on
 *   voters: 3,
 *   directory: '/var/lib/shop',
 * };
 * const shop = start(groups(options));
 * ```
 */
export interface GroupsOptions {
  /** The name of the domain to join. Nodes with the same domain name and the same transport find each other. */
  readonly domain: string;
  /**
   * Makes this process a script: it holds no state, has no weight, runs no method or job, and never leads. So it can
   * import the module of a server. It leaves that module's `name`, `directory`, `weights`, trace file and ports to the
   * server. Default false. See docs/scripts.md.
   */
  readonly script?: boolean | undefined;
  /** The name of this node, unique in the domain while the node lives. Default: host name and process id. */
  readonly name?: string | undefined;
  /** How nodes reach each other. Default: `local()`, which joins the processes of one user on one machine. */
  readonly transport?: TransportFactory | undefined;
  /**
   * The domain's key. The node encrypts and authenticates everything that leaves the process, and ignores nodes that
   * have none of the domain's keys.
   *
   * Default: the environment variable `NACT_GROUPS_KEY`, or the file that `NACT_GROUPS_KEY_FILE` names. Without either,
   * nothing is encrypted. See docs/security.md.
   */
  readonly key?: KeyOption | undefined;
  /**
   * Set this to true to use `udpMulticast()`, `tcp()` or `nats()` without a key. Anyone on the network, and any user of
   * this machine, can then read messages and forge them. Default false: without a key, `ready` rejects with
   * {@link InvalidOption} on these transports, on loopback too.
   */
  readonly insecure?: boolean | undefined;
  /**
   * For servers that load a module more than once, such as Next.js and Vite. A second spawn of a name then gives its
   * functions to the running actor, and a queue's new worker replaces the earlier one. Default false.
   */
  readonly reload?: boolean | undefined;
  /**
   * Whether messages and states are encrypted a second time, with a group key. The domain draws a new group key
   * whenever a node leaves or is excluded. That node cannot read on, although it still has the domain's key.
   *
   * Needs a `key`, and must be the same at all nodes. It costs a second encryption, and each view change waits for the
   * new key. Default false. See docs/security.md.
   */
  readonly rekey?: boolean | undefined;
  /**
   * Decides whether a node may do what it asks for: returns true, or false or a reason to refuse. The other nodes call
   * theirs about this node, and this node calls its own about them, so give all nodes the same function. For a request
   * to a group it is called before the group's `accept`.
   *
   * It must answer at once, and always give the same answer to the same question. If it throws, the node is refused and
   * the error is logged.
   *
   * A node that has the domain's key can claim any name, metadata and groups. So this function prevents mistakes, but
   * it proves only what you can check, such as a token in `metadata`. Default: every node with the key may do
   * everything.
   */
  readonly authorize?: ((request: AuthorizeRequest) => boolean | string) | undefined;
  /**
   * What this node tells `authorize` about itself. Together with `groups` at most 512 bytes as JSON. All nodes see it.
   */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /**
   * The groups that this node will join. The node tells `authorize` about them when it joins the domain, and is then
   * bound to them: this node (with {@link InvalidOption}) and the others refuse a member of any other group. Requests
   * to other groups remain possible. Default: the node names no groups and can join any.
   */
  readonly groups?: readonly string[] | undefined;
  /**
   * How many processes of the deployment vote: one for each machine, as a rule three or five. A transport that reaches
   * beyond this machine demands it, and a `directory`. The first start waits for all voters. From then on a majority of
   * them goes on, and a minority never does. A node with `weights: 0` takes part without a vote.
   *
   * To change the number, restart the nodes with the new one, one after the other. Implies `quorum: 'majority'`.
   * Default: the majority follows the nodes that are there.
   */
  readonly voters?: number | undefined;
  /**
   * Says that the domain's data may be lost, as that of a cache. A node whose transport reaches beyond its machine then
   * needs neither `voters` nor a `directory`. Without `voters`, each side of a broken network may accept writes, and one
   * side loses them later. That holds for durable state too. The option changes nothing else. Default false.
   */
  readonly disposable?: boolean | undefined;
  /**
   * The weight of this node, or the weights of all nodes by name; a node without an entry weighs 1. Whole numbers;
   * default 1. With `voters`, a node of weight 0 has no vote, and any other node has one. Nodes of weight 0 accept no
   * writes by themselves: they wait for a node that has a weight.
   */
  readonly weights?: number | Readonly<Record<string, number>> | undefined;
  /**
   * Which nodes must remain for the domain to go on. Must be the same at all nodes.
   *
   * - `majority`: more than half of the nodes, or half of them with the oldest.
   * - `verified-deaths`: any remaining nodes, once the operating system has confirmed that all others are dead. So the
   *   last node goes on even if all others are killed. Only for domains whose nodes are all processes of one machine.
   *
   * Default: `verified-deaths` for the default transport and for `udpMulticast` on the loopback interface, else
   * `majority`. See docs/reference/guarantees.md.
   */
  readonly quorum?: 'majority' | 'verified-deaths' | undefined;
  /** Default: writes warnings and errors to the console. */
  readonly logger?: Logger | undefined;
  /**
   * Where the protocol trace goes: to a file, or to a function. The file has the trace of the node's first incarnation;
   * the files of later incarnations have a number in their names.
   */
  readonly trace?: string | ((record: Traced) => void) | undefined;
  readonly limits?: LimitOptions | undefined;
  readonly detector?: DetectorOptions | undefined;
  /** Whether an excluded node comes back as a new incarnation. Default true. */
  readonly rejoin?: boolean | undefined;
  /**
   * Called once if the node stops for good although the program has not asked for that, as with {@link DiskFailed} or
   * {@link DomainRefused}. All later calls to the node fail, so end the process or start another system.
   *
   * Default: the error becomes an uncaught exception, so that a supervisor notices. It does not if a pending
   * {@link ready} rejects with it, or in the test kit.
   */
  readonly onFailure?: ((error: Error) => void) | undefined;
  /**
   * Where actors, objects, maps and jobs keep their states, unless they say `durable: false`: one directory for all nodes
   * of the domain on this machine. The node creates it, and a folder of its own in it. Give it to every node of the
   * domain. If it cannot be used, {@link ready} rejects with {@link DiskFailed}.
   */
  readonly directory?: string | undefined;
}
