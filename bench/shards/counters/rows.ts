/** The rows that have peers and goals. In each, a call adds one to the counter of a key and gets the new value. */
import { floodKeys, outstanding } from '../work.js';

/** A system that keeps the counters. */
export interface Setup {
  readonly system: 'keyed' | 'objects' | 'groupRef' | 'map' | 'bare' | 'redis' | 'restate' | 'workerd';
  readonly shards?: number;
  readonly durable?: boolean;
  /** Pads the states of keyed actors, objects and Restate to about this size. */
  readonly stateBytes?: number;
  /** By default as many as there are {@link copies}. */
  readonly hosts?: number;
  /** By default all hosts call. An outsider is one more process, which holds nothing. */
  readonly caller?: 'youngest' | 'outsider';
  /** The calls that each caller has under way; by default {@link outstanding}. */
  readonly lanes?: number;
}

/** One line of a row. The goal of the first is for its figure; that of another is for the first's ratio to it. */
export interface Contender extends Setup {
  readonly label: string;
  readonly goal?: number;
}

/** Contenders that are measured together. The library comes first. */
export interface Contest {
  readonly kind: keyof typeof units;
  readonly contenders: readonly Contender[];
  /** By default {@link floodKeys}. */
  readonly keys?: number;
}

/** What the figure of each kind of row means. */
export const units = {
  rate: 'calls/s',
  http: 'requests/s',
  time: 'µs',
  host: 'CPU µs at a host',
  restart: 'CPU s in all',
} as const;

/** The copies of each counter. */
export const copies = 3;

/** The connections of the HTTP client, to all processes together. */
export const connections = 48;

const keyed: Contender = { label: 'keyed ask', system: 'keyed', shards: 64 };
const map: Contender = { label: 'map.increment', system: 'map' };
const redis: Contender = { label: 'Redis', system: 'redis' };
const bare: Contender = { label: 'bare program', system: 'bare' };

function rate(own: Contender, goal: number): Contest {
  return { kind: 'rate', contenders: [own, { ...redis, goal }, bare] };
}

function onDisk(contest: Contest): Contest {
  return { ...contest, contenders: contest.contenders.map((each) => ({ ...each, durable: true })) };
}

function growth(load: (hosts: number) => Partial<Setup>): Contest {
  const among = (hosts: number): Contender => ({ ...keyed, label: `${hosts} hosts`, hosts, ...load(hosts) });
  return { kind: 'host', contenders: [among(12), { ...among(3), goal: 1 }] };
}

function http(keys: number): Contest {
  const restate: Contender = { label: 'Restate', system: 'restate' };
  const workerd: Contender = { label: 'workerd, one copy', system: 'workerd' };
  return onDisk({ kind: 'http', keys, contenders: [keyed, restate, workerd, bare] });
}

/** All rows, in the order of the report. */
export const contests = {
  'ask-1': rate({ ...keyed, shards: 1 }, 1),
  'group-ref': rate({ label: 'ask of a groupRef', system: 'groupRef' }, 1),
  'ask-12': rate({ ...keyed, shards: 12 }, 0.6),
  'ask-64': rate(keyed, 0.35),
  outsider: {
    kind: 'rate',
    contenders: [{ ...keyed, shards: 12 }, bare].map((each) => ({ ...each, caller: 'outsider' as const })),
  },
  'map-64': rate({ ...map, shards: 64 }, 0.35),
  'disk-64': onDisk(rate(keyed, 0.3)),
  single: { kind: 'time', contenders: [keyed, { ...map, goal: 1.2 }, bare] },
  'no-replica': {
    kind: 'time',
    contenders: [
      { ...map, label: 'replica: false', caller: 'outsider' },
      // a call at a replica that is not the sequencer takes three hops, and the goal allows two more
      { ...map, label: 'at a replica', caller: 'youngest', goal: 5 / 3 },
      { ...bare, label: 'bare, five hops', caller: 'outsider' },
      { ...bare, label: 'bare, three hops', caller: 'youngest' },
    ],
  },
  hosts: growth(() => ({})),
  'hosts-shared': growth((hosts) => ({ lanes: Math.round(outstanding / hosts) })),
  'hosts-outsider': growth(() => ({ caller: 'outsider' })),
  restart: onDisk({ kind: 'restart', contenders: [{ ...keyed, label: 'keyed actors', goal: 2 }, redis, bare] }),
  http: http(floodKeys),
  'http-hot': http(100),
} satisfies Record<string, Contest>;

/** The name of a row. */
export type ContestName = keyof typeof contests;
