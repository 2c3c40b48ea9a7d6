/**
 * The metrics of a node with names, units and descriptions, for OpenTelemetry and Prometheus alike. The names follow
 * the conventions of OpenTelemetry: no unit in a name, units by UCUM, counted things in braces.
 * docs/reference/metrics.md says what to do about each.
 *
 * There are few series: one for each domain, or for each group of which the node has a member. There is none for each
 * peer, as peers come and go. Sends have one for each target that a reading has found with unconfirmed ones. The
 * shards of the same actors count as one group, and as one target.
 */

/** The attributes that distinguish the series of a metric. */
export type Attributes = {
  readonly 'nact_groups.domain': string;
  readonly 'nact_groups.group'?: string;
  readonly 'nact_groups.target'?: string;
  readonly 'nact_groups.status'?: string;
  readonly 'nact_groups.reason'?: string;
  readonly 'network.io.direction'?: 'transmit' | 'receive';
};

/** A metric. */
export interface Metric {
  readonly name: string;
  readonly kind: 'counter' | 'gauge' | 'histogram';
  readonly unit: string;
  readonly description: string;
  /** The attributes that its series have besides the domain. */
  readonly by?: readonly (keyof Attributes)[];
  /** Upper bounds of a histogram's buckets. */
  readonly bounds?: readonly number[];
}

/**
 * In seconds. A group on one machine delivers within a millisecond; after the death of a member it takes some seconds.
 */
const durations = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** Multicasts in one frame. */
const sizes = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];

/** Makes the metrics of one kind. */
function of(kind: Metric['kind']) {
  return (name: string, unit: string, description: string, rest: Pick<Metric, 'by' | 'bounds'> = {}): Metric => {
    return { name: `nact_groups.${name}`, kind, unit, description, ...rest };
  };
}

const [counter, gauge, histogram] = [of('counter'), of('gauge'), of('histogram')];
const byGroup = { by: ['nact_groups.group'] } as const;
const byTarget = { by: ['nact_groups.group', 'nact_groups.target'] } as const;
const byStatus = { by: ['nact_groups.group', 'nact_groups.status'] } as const;
const byDirection = { by: ['network.io.direction'] } as const;
const byReason = { by: ['nact_groups.reason'] } as const;
const byCause = { by: ['nact_groups.group', 'nact_groups.reason'] } as const;
const timed = { ...byGroup, bounds: durations };
const sized = { ...byGroup, bounds: sizes };

/** All metrics. */
export const metrics = {
  viewChanges: counter('view.changes', '{view}', 'Views that were installed', byGroup),
  members: gauge('members', '{member}', 'Members in the current view', byGroup),
  behind: gauge('members.behind', '{member}', 'Members so far behind that the senders wait for them', byGroup),
  multicasts: counter('multicasts', '{multicast}', 'Multicasts sent by the member here', byGroup),
  deliveries: counter('deliveries', '{multicast}', 'Multicasts delivered to the member here', byGroup),
  delivery: histogram('delivery.duration', 's', 'From the call that sends a multicast to its delivery here', timed),
  stability: histogram(
    'stability.duration',
    's',
    'From the call that sends a multicast until all members have it',
    timed,
  ),
  batch: histogram('delivery.batch.size', '{multicast}', 'Multicasts of one sender delivered at once', sized),
  queueLength: gauge('queue.length', '{multicast}', 'Own multicasts that flow control holds back', byGroup),
  queueSize: gauge('queue.size', 'By', 'Bytes of own multicasts that flow control holds back', byGroup),
  mailbox: gauge('mailbox.length', '{item}', "Items that wait for the member's function", byGroup),
  unstable: gauge('unstable.size', 'By', 'Bytes kept until all members are known to have them', byGroup),
  droppedMessages: counter('messages.dropped', '{message}', 'Messages that could not be sent or read', byGroup),
  timers: gauge('timers.pending', '{timer}', 'Timers of ctx.after that have not fired', byGroup),
  timersSize: gauge('timers.size', 'By', 'Bytes of the messages and names of pending timers', byGroup),
  timersOverdue: gauge('timers.overdue', 's', 'Time by which the next timer is late', byGroup),
  sends: gauge('sends.unconfirmed', '{message}', 'Sends that the target has not confirmed', byTarget),
  sendsSize: gauge('sends.size', 'By', 'Bytes of the sends that the target has not confirmed', byTarget),
  sendsBlocked: gauge('sends.blocked', '{flag}', '1 while something holds the sends up, else 0', byTarget),
  failed: gauge('messages.failed', '{message}', 'Failed messages that wait for an operator', byGroup),
  shards: gauge('shards', '{shard}', 'Shards of the whole domain with this status', byStatus),
  shardsHeld: gauge('shards.held', '{shard}', 'Shards of which this node has a member', byGroup),
  shardGroups: gauge('shards.groups', '{group}', 'Groups that hold the shards, in the whole domain', byGroup),
  shardSplits: gauge('shards.splitting', '{group}', 'Groups of shards whose split is under way', byGroup),
  inbox: gauge('shards.inbox', '{message}', 'Sends that wait in the inboxes of objects', byGroup),
  transactions: counter('shards.transactions', '{call}', 'Atomic calls that have committed or aborted here', byStatus),
  reruns: counter('shards.reruns', '{run}', 'Runs of atomic methods that have given way here', byCause),
  locks: gauge('shards.locks', '{object}', 'Objects coordinated here that transactions of others have locked', byGroup),
  indexQueries: counter('shards.queries', '{query}', 'Lists and counts of indexes that were asked here', byStatus),
  indexBuilds: gauge('shards.builds', '{shard}', 'Shards coordinated here that build their indexes', byGroup),
  claims: counter('shards.claims', '{claim}', 'Claims of unique values by runs here', byStatus),
  nodes: gauge('nodes', '{node}', 'Nodes in the domain'),
  suspected: gauge('nodes.suspected', '{node}', 'Nodes that this node does not hear'),
  suspicions: counter('suspicions', '{suspicion}', 'Times that this node began to suspect another'),
  wedged: gauge('wedged', '{flag}', '1 while this node hears no quorum of its domain, else 0'),
  credit: gauge('credit', 'By', 'Bytes that may be sent before something sent is stable'),
  retransmissions: counter('retransmissions', '{frame}', 'Frames that this node sent again'),
  packets: counter('network.packets', '{packet}', 'Packets sent and received', byDirection),
  io: counter('network.io', 'By', 'Bytes of packets sent', byDirection),
  droppedPackets: counter('packets.dropped', '{packet}', 'Packets received and ignored', byReason),
  refusedConnections: counter('connections.refused', '{connection}', 'Connections closed because of their first bytes'),
  deadLetters: counter('dead_letters', '{message}', 'Messages between actors that reached nobody'),
  requests: gauge('requests.open', '{request}', 'Unanswered asks and requests of this node'),
  lag: gauge('event_loop.lag', 's', "Delay of the protocol's last timer"),
} as const;
