/** A rolling upgrade from release 0.2.0 that also changes the options of maps and limits. */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as express from '../../../actors/adapters/express-rate-limit.js';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { compile, previousRelease, secondRelease } from './release.js';

const hour = 3_600_000;
const present = { ...core, ...tools, ...express };
const release = previousRelease();
const tried = 'why' in release ? test.serial.skip : test.serial;
const note = 'why' in release ? ` (${release.why})` : '';

let older: typeof present;
let clear = (): void => undefined;

test.before(async () => {
  if ('why' in release) return;
  const built = compile({ teardown: (f) => (clear = f) }, secondRelease);
  const load = (file: string) => import(pathToFileURL(path.join(built, 'actors', file)).href) as Promise<object>;
  const parts = await Promise.all(['index.js', 'toolkit/index.js', 'adapters/express-rate-limit.js'].map(load));
  older = Object.assign({}, ...parts) as typeof present;
});
test.after.always(() => clear());

let count = 0;

/** Starts nodes of either release in one domain. */
function nodes(t: ExecutionContext) {
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  return (library: typeof present) => {
    const name = `n${++count}`;
    const detector = { timeout: 10_000, discovery: 100 };
    const system = start(
      { name },
      library.groups({ domain: 'd', name, logger, detector, transport: library.memory(hub) }),
    );
    const leave = () => library.leaveDomain(system);
    t.teardown(leave);
    const store = (windowMs: number, options = {}) => {
      const made = new library.RateLimitStore(system, options);
      made.init({ windowMs });
      return async () => (await made.increment('ann')).totalHits;
    };
    return { system, leave, store };
  };
}

tried(`a limit of a map ends with the older process that gave it${note}`, async (t) => {
  const node = nodes(t);
  const a = node(older);
  const old = older.sharedMap(a.system, 'm', { maxEntries: 2, whenFull: 'evict' });
  await old.setMany(Object.entries({ x: 1, y: 1 }));
  const map = present.sharedMap(node(present).system, 'm');
  await map.set('z', 1);
  await old.fetch('');
  t.deepEqual([[...old.keys()], [...map.keys()]].map(String), ['y,z', 'y,z']);
  const remote = older.sharedMap(node(older).system, 'm', { maxEntries: 3, replica: false });
  await remote.ready();
  await a.leave();
  await map.setMany(Object.entries({ v: 1, w: 1 }));
  t.is(map.size, 3, 'the older process without a replica is still there');
  await remote.close();
  let more = 0;
  await eventually(async () => (await map.set(String(more++), 1), map.size > 3), 'the end of the limit');
});

tried(`replicas of a limit stay equal to an older one, and follow a new window without it${note}`, async (t) => {
  const node = nodes(t);
  const terms = { limit: 5, window: hour };
  const first = present.rateLimit(node(present).system, 'api', terms);
  await first.take('ann');
  const b = node(older);
  const old = older.rateLimit(b.system, 'api', terms);
  const { resetAt } = await old.take('ann');
  const brief = present.rateLimit(node(present).system, 'api', { ...terms, window: 60_000 });
  await Promise.all([brief.take('ann'), brief.prolong('ann', 2 * hour), brief.get('ann'), brief.refund('ann')]);
  for (const limit of [old, first, brief]) t.like(await limit.get('ann'), { used: 2, resetAt });
  await b.leave();
  await eventually(async () => (await brief.get('ann')).used === 0, 'the shorter window');
  t.like(await brief.take('ann'), { used: 1 });
  t.like(await first.get('ann'), { used: 1 });
});

tried(`the counts of an older store go on if it has a name, or is the only one${note}`, async (t) => {
  const node = nodes(t);
  const [a, b] = [node(older), node(present)];
  const [oldSole, oldNamed] = [a.store(hour), a.store(hour, { name: 'n' })];
  t.deepEqual([await oldSole(), await oldSole(), await oldNamed()], [1, 2, 1]);
  const [sole, named] = [b.store(hour), node(present).store(hour, { name: 'n' })];
  t.deepEqual([await sole(), await oldSole(), await named()], [3, 4, 2]);
  t.is(await node(present).store(60_000)(), 1, 'a limiter with a shorter window');
  const c = node(present);
  const [added] = [c.store(2 * hour), c.store(hour)];
  t.is(await added(), 1, 'an added limiter');
  const d = node(present);
  d.store(hour, { name: 'express-rate-limit-1' });
  t.is(await d.store(4 * hour)(), 1, 'a limiter beside the one that has got a name');
  await a.store(hour)();
  t.is(await node(present).store(3 * hour)(), 1, 'one of two limiters');
});
