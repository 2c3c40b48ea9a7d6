/** VERSION, on the trace of a real switch with a joiner and a replay, and on doctored copies of it. */
import test from 'ava';
import { multicast, spawnReplicated, switchVersion } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { parseTrace } from '../../../../actors/operations/checker/parse.js';
import type { RecordOf } from './good.js';

type Call = RecordOf<'version'>;

const f = (sum: number, n: number): number => sum + n;
const times = { joined: 0, resumed: 0 };
let trace: readonly Traced[] = [];

test.before(async () => {
  const props = { initialState: 0, durable: true, version: 1 };
  const next = { ...props, version: 2, switchWhen: 'told', previous: { version: 1, f } } as const;
  const domain = await testDomain({
    groups: { directory: 'data' },
    spawn: (system) => spawnReplicated(system, f, 'sum', props),
  });
  const add = () => domain.until(multicast(domain.node('a').actors, 1).durable);
  await add();
  await domain.deploy((system) => spawnReplicated(system, f, 'sum', next), { atOnce: true });
  await domain.until(switchVersion(domain.node('a').actors));
  await add();
  times.joined = domain.now * 1e6;
  await domain.join('d');
  await domain.expectConverged();
  await add();
  times.resumed = domain.now * 1e6;
  domain.losePower();
  for (const name of 'abcd') domain.start(name);
  await add();
  domain.stop();
  ({ trace } = domain);
});

test('a real trace keeps VERSION, also as text', (t) => {
  const parsed = parseTrace('trace', trace.map((record) => JSON.stringify(record)).join('\n'));
  t.deepEqual(check(parsed.ok ? parsed.records : [], { expect: ['VERSION'] }).violations, []);
});

test('a trace without such records is valid, and does not put VERSION to the test', (t) => {
  t.like(check(trace.filter(({ e }) => e !== 'version')), { ok: true, antecedents: { VERSION: 0 } });
});

const faults: Record<string, [picks: (call: Call) => boolean, version: number, sentence: RegExp]> = {
  'a replica that misses the switch': [({ p }) => p.startsWith('b'), 1, /applied with the versions/],
  'a joiner with the old version': [({ p }) => p.startsWith('d'), 1, /applied with the versions/],
  'a replay with the new version': [({ replayed }) => replayed === true, 2, /applied with the versions 1 and 2/],
  'a group that goes back in a view': [
    ({ t, replayed }) => t > times.joined && !replayed,
    1,
    /back from version 2 to 1/,
  ],
  'a group that goes back as it resumes': [
    ({ t, replayed }) => t > times.resumed && !replayed,
    1,
    /back from version 2 to 1/,
  ],
};

for (const [fault, [picks, n, sentence]] of Object.entries(faults)) {
  test(`VERSION finds ${fault}`, (t) => {
    const { violations } = check(trace.map((each) => (each.e === 'version' && picks(each) ? { ...each, n } : each)));
    t.deepEqual([...new Set(violations.map(({ property }) => property))], ['VERSION']);
    t.regex(violations[0]!.sentence, sentence);
  });
}
