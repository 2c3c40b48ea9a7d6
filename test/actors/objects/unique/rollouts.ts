/** Random deploys, rollbacks, late joiners, splits and kills, while objects compete for addresses. */
import type { ExecutionContext } from 'ava';
import { chance, createRandom, integer, pick } from '../../../../transport/simulation/random.js';
import { upTo } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';
import { program, started, type Variant, verdictOf } from './kit.js';

type Functions = NonNullable<Variant['unique']>;

const unchanged: Functions = { nick: ({ nick }) => nick };
const exact: Functions = { email: ({ email }) => email };
const variants: readonly Variant[] = [
  { unique: { ...unchanged, ...exact } },
  // as another bundler writes it
  { unique: { ...unchanged, email: (user) => user.email } },
  { unique: { ...unchanged, email: ({ email }) => email?.toLowerCase() } },
  { unique: unchanged },
  { unique: unchanged, indexes: exact },
];
const holders = ['a', 'b', 'c', 'd'];

/**
 * Checks one history. From an answer of `email` until no holder has it, no address is given twice. `nick` binds and
 * answers throughout. No call fails, except with `NotUnique`.
 */
export async function checkRollouts(t: ExecutionContext, seed: number, rounds: number): Promise<void> {
  const random = createRandom(seed);
  const props = { durable: seed % 2 === 0, rebalanceAfter: 200 };
  let target = variants[0]!;
  const running = new Map(holders.map((name) => [name, target]));
  const { domain, users, ways, plain, atomic, expectRest } = await started(t, props, {
    seed,
    nodes: [...holders, 'z'],
    groups: { reload: true },
    spawn: (system, node) => program(target, props)(system, node),
  });
  /** Stands for the time since an answer, while the promise holds. */
  let promise: object | undefined;
  const given = new Set<string>();
  let count = 0;
  let nicks = 0;

  const setSlowly = (key: string, email: string): Promise<unknown> => {
    const millis = integer(random, 0, 800);
    return atomic(`root of ${key}`, async (_, { of, sleep }) => {
      await of(key).set(email);
      await sleep(millis);
    });
  };
  const compete = async (email: string): Promise<void> => {
    const before = promise;
    if ((await verdictOf(pick(random, [...ways, setSlowly])(`k${++count}`, email))) === 'taken') return;
    t.false(given.has(email) && before !== undefined && before === promise, `${email} is given twice`);
    given.add(email);
  };
  const work = async (): Promise<void> => {
    const fresh = `Mail${++count}`;
    await Promise.all([fresh, fresh, pick(random, [fresh, ...given])].map(compete));
    t.true(given.has(fresh), `${fresh} was free`);
    const calls = [plain, atomic].map((way) => way(`k${++count}`, (ctx) => (ctx.state.nick = fresh)));
    t.deepEqual((await Promise.all(calls.map(verdictOf))).sort(), ['ok', 'taken']);
    t.is(await users().index('nick').count(), ++nicks);
  };
  const queryIfAllAgree = async (): Promise<void> => {
    if (new Set(running.values()).size > 1 || !running.get('a')?.unique?.email) return;
    const { items } = await domain.until(domain.node('a').actors.index('email').list());
    t.deepEqual([...new Set(items.map(({ state }) => String(state.email)))], [...given].sort());
    promise ??= {};
  };
  const replace = async (name: string): Promise<void> => {
    const how = pick(random, ['crash', 'leave', 'reload']);
    running.delete(name);
    if (![...running.values()].some(({ unique }) => unique?.email)) promise = undefined;
    if (how === 'crash') domain.crash(name);
    if (how === 'leave') await domain.leave(name);
    if (how === 'reload') program(target, props)(domain.node(name).system, name);
    else await domain.join(name);
    running.set(name, target);
  };

  const splits = [0, 2, 0];
  const outdated = (): string[] => holders.filter((name) => running.get(name) !== target);
  for (const _ of upTo(rounds)) {
    await queryIfAllAgree();
    while (outdated().length === 0 || chance(random, 0.15)) target = pick(random, variants);
    let isOver = false;
    const working = (async () => {
      for (let left = 6; left > 0 && !isOver; left--) await work();
    })();
    await domain.advance(integer(random, 0, 40));
    if (splits.length > 0 && chance(random, 0.5)) await domain.until(users().split(splits.shift()!));
    await replace(pick(random, outdated()));
    isOver = true;
    await domain.until(working.then(work));
    await domain.expectConverged();
  }
  await expectRest();
  t.notRegex(domain.log.join('\n'), phrases('and is built again'));
}
