/** Messages and commits for a replica of objects, of all kinds and with few names, so that they meet each other's rows. */
import type { Entry, JournalHead } from '../../../actors/objects/replica/records/journals.js';
import type { Effect, Shared } from '../../../actors/objects/replica/records/shard.js';
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';

const answer = ['result', 1] as const;
const ids = ['s', 's.1', 's.2', 't.1', '\0numbered'];

/** A message that is no commit. */
export function randomMessage(random: SimulationRandom, { failed }: Shared): unknown {
  const id = pick(random, [0, ...failed.keys()]);
  return pick<unknown>(random, [
    ['add', 1],
    { $object: 'has', id: pick(random, [id, id + 1, ...ids]) },
    { $object: pick(random, ['retry', 'discard']), id, isAfresh: chance(random, 0.5) },
  ]);
}

/** The effects of a commit that a coordinator could make for this key now. */
export function randomEffects(random: SimulationRandom, shared: Shared, key: string): Effect[] {
  const any = <T>(...all: T[]): T => pick(random, all);
  const few = (): number => integer(random, 0, 5);
  const id = any(...ids);
  const client = any('a', 'b');
  const user = any('', 'ann');
  const box = any('inboxes' as const, 'timers' as const);
  const letters = shared[box].get(key);
  const slot = any('x', ...(letters?.keys() ?? []));
  const name = typeof slot === 'string' ? slot : undefined;
  const source = letters?.has(slot) ? { kind: 'letter', box, slot } : { kind: 'method' };
  const failure = { answer, next: 'retry' } as const;
  const serial = { client, number: shared.tick + few(), openFrom: shared.tick, slow: [shared.tick - few()] };
  const straggler = { id, ticket: 1, journal: any(...ids), place: { kind: '', key }, call: '', origin: '' };
  const journal = shared.journals?.get(id);
  const opening: Effect[] = [
    { kind: 'journal-open', id, head: { call: 'call', source } as JournalHead, dropped: [String(few())] },
    { kind: 'journal-entry', id, entry: { name: String(few()) } as Entry },
  ];
  return any<Effect[]>(
    [any<Effect>({ kind: 'state', data: few() }, { kind: 'remove' })],
    [{ kind: 'emit', event: 'e'.repeat(20_000 * few()) }],
    [{ kind: 'answer', client, number: few(), lowest: few(), answer }],
    [{ kind: 'forget', client, lowest: few() }],
    [{ kind: 'after', at: few(), call: 'c'.repeat(few()), name: any('x', 'y', undefined), every: any(7, undefined) }],
    [{ kind: 'take', box, slot }],
    [{ kind: 'fail', box, slot, why: 'no', retryAt: any(few(), undefined), name }],
    [
      {
        kind: 'memo',
        id,
        memo: { digest: '', answer, attempt: 0, ticks: few(), root: any('r', undefined), ticket: 1 },
      },
    ],
    [
      any<Effect>(
        { kind: 'release', id },
        { kind: 'drop', ids: [id] },
        { kind: 'drop-tickets', tickets: new Map([[id, any(1, 2)]]) },
      ),
    ],
    [
      { kind: 'receipt', user: any(user, `\0${user}`), id, receipt: { digest: '', answer, until: few() } },
      { kind: 'serial', user, serial, ...(chance(random, 0.8) && { kept: { id: any(id, null), ticks: few() } }) },
    ],
    [{ kind: 'tick', absent: [client] }],
    (journal?.key ?? key) === key ? opening : [],
    [any<Effect>({ kind: 'journal-fail', id, failure, ticks: few() }, { kind: 'journal-close', id })],
    journal
      ? [
          { kind: 'journal-fail', id, failure },
          { kind: 'journal-orphan', id, why: 'gone' },
        ]
      : [],
    [any<Effect>({ kind: 'straggler', id, straggler }, { kind: 'straggler-end', id, ticket: any(1, 2) })],
  );
}
