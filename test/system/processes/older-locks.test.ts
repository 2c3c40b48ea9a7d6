/** Kept locks beside replicas of release 0.2.0, which knows none. */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { LockState } from '../../../actors/toolkit/locks/state.js';
import { chance, createRandom, integer, pick } from '../../../transport/simulation/random.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { compile, previousRelease, secondRelease } from './release.js';

const present = { ...core, ...tools, LockState };
const release = previousRelease();
const clearings: (() => void)[] = [];
test.after.always(() => clearings.forEach((clear) => clear()));

async function loadOlder(): Promise<typeof present> {
  const built = compile({ teardown: (clear) => clearings.push(clear) }, secondRelease);
  const load = (file: string) => import(pathToFileURL(path.join(built, 'actors', file)).href) as Promise<object>;
  const parts = await Promise.all(['index.js', 'toolkit/index.js', 'toolkit/locks/state.js'].map(load));
  return Object.assign({}, ...parts) as typeof present;
}

let loaded: Promise<typeof present> | undefined;
const withOlder = test.macro(async (t, run: (older: typeof present, context: typeof t) => unknown) => {
  if (!('why' in release)) return void (await run(await (loaded ??= loadOlder()), t));
  t.log(`not tried with a previous release: ${release.why}`);
  t.pass();
});

test.serial('an older replica that joins at any step stays equal', withOlder, (older, t) => {
  let keptAtJoin = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const random = createRandom(seed);
    const [ours, theirs] = [new LockState(), new older.LockState()];
    let [time, tickets] = [1, 0];
    /** Applies one random step to each machine, and returns the notices of each. */
    const step = (machines: LockState[], isMixed: boolean) => {
      time += integer(random, 0, 1);
      const name = pick(random, ['x', 'y']);
      const { holders = [], queue = [] } = ours.locks.get(name) ?? {};
      const claim = pick(random, [...holders, ...holders, ...queue, undefined, undefined, undefined]);
      const session = claim?.session ?? pick(random, ['a#1@1', 'b#1@1', 'c#1@1']);
      const permits = pick(random, [0, 1, 1, 1, 2]);
      const op: Parameters<LockState['apply']>[0] = !claim
        ? ['claim', name, ++tickets, permits, chance(random, 0.4), permits === 1 ? 1 : (undefined as never)]
        : chance(random, 0.7)
          ? ['release', name, claim.ticket]
          : ['busy', name, claim.ticket, claim.fence, 5];
      const isLost = chance(random, 0.05);
      return machines.map((machine) => {
        const notices: unknown[] = [];
        const turn = { time, isMixed, emit: undefined, notify: (...note: unknown[]) => void notices.push(note) };
        if (isLost) machine.drop(new Set([session]), turn);
        else machine.apply(op, session, turn);
        return { notices, saved: machine.save() };
      });
    };
    for (let n = integer(random, 1, 30); n > 0; n--) step([ours], false);
    const { head, rows } = structuredClone(ours.save());
    theirs.loadHead(head as never);
    for (const row of rows) theirs.loadRow(row as never);
    if ([...ours.locks.values()].some(({ holders }) => holders[0]?.isKept)) keptAtJoin += 1;
    const steps = Array.from({ length: 30 }, () => step([ours, theirs], true).map((each) => JSON.stringify(each)));
    t.is(
      steps.find(([one, other]) => one !== other),
      undefined,
      `seed ${seed}`,
    );
  }
  t.true(keptAtJoin > 20);
});

test.serial('an older node gets a lock that was kept, and fences grow', withOlder, async (older, t) => {
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  const open = (library: typeof present, name: string) => {
    const system = start({ name }, library.groups({ domain: 'd', name, logger, transport: library.memory(hub) }));
    t.teardown(() => library.leaveDomain(system));
    return library.lock(system, 'till');
  };
  const fences: number[] = [];
  const take = (till: tools.Lock) => till.run(({ fence }) => fences.push(fence));
  const isKept = (till: tools.Lock) => JSON.stringify([...(till.explain().summary?.[0]?.rows ?? [])]).includes('kept');
  const a = open(present, 'a');
  while (!isKept(a)) await take(a);
  const b = open(older, 'b');
  let isReady = false;
  void b.ready().then(() => (isReady = true));
  await eventually(async () => (await take(a)) > 0 && isReady, 'the older node has joined');
  for (const till of [b, a, a, b, a, b]) {
    const hold = (await till.tryAcquire()) as tools.Hold;
    fences.push(hold.fence);
    await hold.release();
  }
  t.deepEqual(fences, [...new Set(fences)].sort());
});
