/** The rows of `objects` whose data may be larger than memory. */
import type { Row } from '../objects/run.js';
import { course } from './course.js';
import { measureCached, measureUncached } from './rates.js';
import { behind, join, move, overwriting, paging, split, stored } from './steps.js';
import { documents, type LargePlan } from './work.js';

/** The last commit that kept all durable objects in memory. */
export const commitBeforeStore = 'f22c314e';

/** Their part of the help. */
export const largeHelp = `These rows have durable objects of 10 kB with the default options, over TCP. The first seven share one fill.

  join                   a third host joins two, while an outsider calls all shards
  stored                 the memory of a host with its store's process, and the first answers after kill -9 of all
  disk                   all objects are overwritten three times
  behind                 a host is killed, misses 2.5 MB, and returns
  split                  each group splits
  move                   a new host takes the place of another
  spare                  'behind' with a fourth host
  join-memory            'join' with objects in memory; also split-memory and move-memory
  timers                 'stored' with 10,000 small objects for each megabyte, each with a timer
  disk-small             a fiftieth of the size is overwritten 100 times
  cached                 calls over HTTP to at most 10 MB of objects of 1 kB, beside --commit
  uncached               the same for the whole size and a cache of a tenth, beside PostgreSQL; pg is in --modules
  collection             one object with 2,000 rows for each megabyte, beside one with 100 rows`;

/** The rows, in the order of the report. */
export const largeRows = {
  ...course(documents, { join, stored, disk: overwriting(3), behind: behind(3), split, move, spare: behind(4) }),
  ...course((megabytes) => ({ ...documents(megabytes), durable: false }), {
    'join-memory': join,
    'split-memory': split,
    'move-memory': move,
  }),
  ...course((megabytes) => ({ ...documents(megabytes, 100), hasTimers: true }), { timers: stored }),
  ...course((megabytes) => documents(megabytes / 50), { 'disk-small': overwriting(100) }),
  cached: {
    measure: measureCached,
    claims: [{ what: 'calls/s in the cache, against the other commit', sides: [0, 1], goal: ['>=', 0.85] }],
  },
  uncached: {
    measure: measureUncached,
    claims: [{ what: 'calls/s beyond the cache, against PostgreSQL', sides: [0, 1], goal: ['>=', 1] }],
  },
  ...course(() => documents(0), { collection: paging }),
} satisfies Record<string, Row<LargePlan>>;
