/** The library refuses invalid options before it opens anything. The error names the value and the remedy. */
import test from 'ava';
import {
  ask,
  groupRef,
  groups,
  InvalidOption,
  memoryHub,
  multicast,
  read,
  spawnReplicated,
  type GroupsOptions,
} from '../../../actors/index.js';
import { system } from '../../harness/systems.js';

for (const [what, options, words] of [
  ['no options', undefined, /groups\(\) takes an object with domain, .*name.*not undefined/],
  ['null', null, /groups\(\) takes an object with domain.*not null/],
  [
    'a logger that is none',
    { logger: {} },
    /logger must be a winston logger, and \{\} has no log, error.*leave it out/,
  ],
  ['a trace that is none', { trace: 5 }, /trace must be a file's name or a function, not 5/],
  ['a transport by name', { transport: 'tcp' }, /transport must be one like udpMulticast\(\) or tcp\(\), not 'tcp'/],
  ['no transport', { transport: null }, /transport must be.*not null/],
  ['limits that are null', { limits: null }, /limits takes an object with windowBytes.*not null/],
  ['a limit that there is not', { limits: { foo: 1 } }, /limits has no option 'foo'; it has windowBytes/],
  ['a time that there is not', { detector: { timeoutt: 1 } }, /detector has no option 'timeoutt'; it has heartbeat/],
  [
    'a time beyond what timers take',
    { detector: { timeout: 2 ** 32 } },
    /detector\.timeout .*hour.*1 to 3600000, not 4294967296/,
  ],
  ['a heartbeat beyond it', { detector: { heartbeat: 1e12 } }, /detector\.heartbeat .*1 to 3600000, not 1000000000000/],
  ['a discovery beyond it', { detector: { discovery: 1e12 } }, /detector\.discovery .*0 to 3600000/],
  ['rejoin in words', { rejoin: 'no' }, /rejoin must be true or false, not 'no'/],
  ['more nodes than a domain has', { voters: 5000 }, /voters must be a whole number from 1 to 255, not 5000/],
] as const) {
  test(`an invalid option is refused with the remedy: ${what}`, (t) => {
    const given = options === undefined || options === null ? options : { domain: 'd', ...options };
    t.throws(() => groups(given as GroupsOptions), { instanceOf: InvalidOption, message: words });
  });
}

test('the longest possible times are accepted', (t) => {
  t.notThrows(() => groups({ domain: 'd', detector: { timeout: 3_600_000, discovery: 3_600_000 } }));
});

test('a misspelt option is refused, not ignored', async (t) => {
  const each = system(t, memoryHub(), 'a');
  const count = (sum: number, n: number) => sum + n;
  const refused = (words: RegExp) => ({ instanceOf: InvalidOption, message: words });
  const misspelt: object = { initalState: 5 };
  t.throws(
    () => spawnReplicated(each, count, 'sum', misspelt),
    refused(/'sum' has no option 'initalState'.*initialState/),
  );
  t.throws(
    () => spawnReplicated(each, count, 'sum', { queueLengthMax: 'many' as never }),
    refused(/queueLengthMax must be a number of multicasts, not 'many'/),
  );
  t.throws(() => spawnReplicated(each, {} as never, 'sum'), refused(/'sum' needs a function, not object/));
  const ref = spawnReplicated(each, count, 'sum', { initialState: 0 });
  t.throws(() => multicast(ref, 1, { unifrom: true } as object), refused(/multicast has no option 'unifrom'/));
  await t.throwsAsync(ask(ref, 1, { replies: 'all', timout: 5 } as never), refused(/ask has no option 'timout'/));
  await t.throwsAsync(ask(ref, 1, undefined as never), refused(/ask takes an object with replies/));
  await t.throwsAsync(read(ref, undefined as never), refused(/read takes a function of the state/));
  await t.throwsAsync(
    read(ref, Number, { linearisable: true } as object),
    refused(/read has no option 'linearisable'/),
  );
  t.throws(() => groupRef(each, 'sum', { timout: 5 } as object), refused(/groupRef has no option 'timout'/));
  t.is(await read(ref, Number), 0);
});
