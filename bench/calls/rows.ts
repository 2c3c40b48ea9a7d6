/** What is compared with what, and the goals. */

/** The kinds of crews, with the number of their processes. Servers of Redis do not count. */
export const crewSizes = { groups: 3, alone: 1, redis: 3, replicated: 1, memory: 3, bare: 3 } as const;
export type CrewName = keyof typeof crewSizes;

/** What a process can do in one timed call. */
export type CallName = 'set' | 'setPipelined' | 'setTwice' | 'latest' | 'fetch' | 'latestOfAnother' | 'lock';

/** The path of an app: with a session, or with a rate limit too. */
export type Route = 'session' | 'limited';

/** What a crew is given to do. */
export type Work =
  /** With `each`, every process has a part of the time. With `turns`, the next process makes the next call. */
  | { readonly call: CallName; readonly by: 'oldest' | 'youngest' | 'each' | 'turns' }
  | { readonly route: Route; readonly connections: number }
  | { readonly imports: 'nact-groups' | 'ioredis' };

/** One line of the report. */
export interface Contender {
  readonly label: string;
  /** Imports start processes of their own; for them it only says whose packages they need. */
  readonly crew: CrewName;
  readonly work: Work;
  /** The URL of the benchmarks of the version that it runs; by default this tree's. */
  readonly programs?: string;
  /** The limit for the ratio of the row's first contender to this one: the most for times, the least for rates. */
  readonly goal?: number | undefined;
}

/** True if the work is judged by its rate, and not by its median time. */
export function isRate(work: Work): boolean {
  return 'route' in work && work.connections > 1;
}

function line(label: string, crew: CrewName, work: Work, goal?: number): Contender {
  return { label, crew, work, goal };
}

function requests(route: Route, connections: number, goal: number): Contender[] {
  const work = { route, connections };
  return [
    line('nact-groups', 'groups', work),
    line(route === 'session' ? 'connect-redis' : 'with rate-limit-redis', 'redis', work, goal),
    line('stores in memory', 'memory', work),
    ...(route === 'limited' ? [line('and bare datagrams', 'bare', work)] : []),
  ];
}

function writes(by: 'oldest' | 'youngest'): Contender[] {
  return [
    line('map.set', 'groups', { call: 'set', by }),
    line('SET, then WAIT 2', 'replicated', { call: 'set', by }, 1),
    line('SET, WAIT 2 pipelined', 'replicated', { call: 'setPipelined', by }, 1),
    line('bare datagrams', 'bare', { call: 'set', by }),
  ];
}

function pair(own: string, other: string, work: Work, goal?: number): Contender[] {
  return [line(own, 'groups', work), line(other, 'redis', work, goal)];
}

/** All rows, in the order of the report. The library comes first in each. */
export const rows = {
  session: requests('session', 1, 1),
  limiter: requests('limited', 1, 1.25),
  'limiter-16': requests('limited', 16, 1),
  'limiter-64': requests('limited', 64, 1),
  'set-oldest': writes('oldest'),
  'set-youngest': writes('youngest'),
  'set-alone': [
    line('map.set', 'alone', { call: 'set', by: 'oldest' }),
    line('SET', 'redis', { call: 'set', by: 'oldest' }, 0.3),
  ],
  latest: pair('map.latest', 'GET', { call: 'latest', by: 'each' }, 0.1),
  'latest-after-set': pair('map.latest', 'GET', { call: 'latestOfAnother', by: 'turns' }),
  fetch: pair('map.fetch', 'GET', { call: 'fetch', by: 'each' }),
  'lock-again': pair('lock', 'Redlock', { call: 'lock', by: 'each' }, 1),
  'lock-turns': [
    ...pair('lock', 'Redlock', { call: 'lock', by: 'turns' }),
    line('map.set twice', 'groups', { call: 'setTwice', by: 'turns' }, 1),
  ],
  import: [
    line('nact-groups', 'groups', { imports: 'nact-groups' }),
    line('ioredis', 'redis', { imports: 'ioredis' }, 1),
  ],
} satisfies Record<string, readonly Contender[]>;

/** The name of a row. */
export type RowName = keyof typeof rows;
