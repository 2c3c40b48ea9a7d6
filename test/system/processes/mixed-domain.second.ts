/** Each feature between a real node of the last release and one of this tree. All tests share that one domain. */
// @alone because its domain lives as long as the process
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { type Ref, start, stop } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import * as sharding from '../../../actors/sharding/index.js';
import * as toolkit from '../../../actors/toolkit/index.js';
import { itemsOf } from '../../actors/objects/reading.js';
import { keysUpTo, listed, placementOf } from '../../actors/sharding/kit.js';
import { runCli } from '../../harness/commands.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

const present = { ...core, ...objects, ...sharding, ...toolkit };
const domain = freshDomain();
const { logger, lines } = rememberingLogger();
const folder = mkdtempSync(join(tmpdir(), 'nact-groups-mixed-'));

/** A node, and the release that it runs. */
interface Node {
  readonly library: typeof present;
  readonly system: Ref<never>;
}

const nodes: Node[] = [];

async function open(name: string, library: typeof present): Promise<void> {
  const system = start({ name }, library.groups({ ...patient, domain, name, logger, directory: join(folder, name) }));
  nodes.push({ library, system });
  await library.ready(system);
}

/** Declares a test. It gets the node of the last release first. No replica may differ from another afterwards. */
function mixed(title: string, run: (t: ExecutionContext, old: Node, own: Node) => Promise<void>): void {
  needing(test.serial, lastRelease)(title, async (t) => {
    t.timeout(120_000);
    if (nodes.length === 0) {
      await open(
        'old',
        await load(lastRelease, 'index.js', 'objects/index.js', 'sharding/index.js', 'toolkit/index.js'),
      );
      await open('own', present);
    }
    await run(t, ...(nodes as [Node, Node]));
    t.notRegex(JSON.stringify(lines), /differs? |cannot be (understood|decoded)|malformed|other timers/);
  });
}

/** Declares a test twice, with either release in the first role. `name` is for its groups. */
function bothWays(title: string, run: (t: ExecutionContext, first: Node, second: Node, name: string) => Promise<void>) {
  mixed(`${title}: from the last release`, (t, old, own) => run(t, old, own, 'from-old'));
  mixed(`${title}: from this tree`, (t, old, own) => run(t, own, old, 'from-own'));
}

test.after.always(async () => {
  for (const { library, system } of nodes) await library.leaveDomain(system);
  rmSync(folder, { recursive: true });
});

bothWays('a transfer brings a failed message along, and its retry sends once', async (t, first, second, name) => {
  const large = new Uint8Array(4_000_000);
  let hasBug = true;
  const spawnAt = ({ library, system }: Node) => {
    const props = { initialState: [], digests: 1 };
    const keep = (got: string[], id: string): string[] => [...got, id];
    const target = library.spawnReplicated(system, keep, `target-${name}`, props);
    const pass = (made: string[], id: string, ctx: core.ReplicatedContext<string>): string[] => {
      if (hasBug && id === 'huge') for (;;) ctx.send(library.groupRef(system, 'absent'), large);
      ctx.send(target, id);
      return [...made, id];
    };
    const source = library.spawnReplicated(system, pass, `source-${name}`, props);
    const got = () => library.read(target, (all) => all);
    return { source, got, give: (id: string) => library.multicast(source, id).stable };
  };
  const failed = (verb: string, ...args: string[]) =>
    runCli('failed', verb, `source-${name}`, ...args, '--domain', domain);
  const a = spawnAt(first);
  await a.give('a');
  await a.give('huge');
  const b = spawnAt(second);
  await b.give('b');
  await eventually(async () => (await b.got()).includes('b'), 'the send of the joiner');
  stop(a.source);
  await eventually(async () => /too many sends to 'absent'/.test((await failed('list')).stdout), 'the failed message');
  hasBug = false;
  t.regex((await failed('retry', '--all')).stdout, /has retried 1 message/);
  for (const node of [a, b]) {
    await eventually(async () => (await node.got()).includes('huge'), 'the retried send');
    t.deepEqual(await node.got(), ['a', 'b', 'huge']);
  }
});

bothWays('keyed actors list their keys, repeat timers and get a second holder', async (t, first, second, name) => {
  const beat: sharding.KeyedFunc<number, string> = (count, message, ctx) => {
    if (message === 'start') ctx.after(50, 'tick', { name: 'beat', every: 50 });
    if (message === 'stop') ctx.cancel('beat');
    ctx.reply(count + 1);
    return count + 1;
  };
  const spawnAt = ({ library, system }: Node) => {
    const actors = library.spawnSharded(system, beat, `beats-${name}`, { initialState: 0, shards: 2 });
    const ask = async (key: string, message: string) =>
      (await library.ask(actors.of(key), message, { replies: 'all', timeout: 60_000 })).map(({ value }) => value);
    return { actors, ask, count: () => library.read(actors.of('k0'), Number, { linearizable: true }) };
  };
  const a = spawnAt(first);
  await Promise.all(keysUpTo(12).map((key) => a.ask(key, 'add')));
  await a.ask('k0', 'start');
  const b = spawnAt(second);
  await eventually(() => placementOf(b.actors)?.shards.every(({ holders }) => holders.length === 2) === true, 'copies');
  t.deepEqual(await listed(b.actors.keys('k1')), ['k1', 'k10', 'k11']);
  const before = await b.count();
  await eventually(async () => (await b.count()) >= before + 5, 'further ticks');
  const [count, ...others] = await b.ask('k0', 'stop');
  t.deepEqual(others, [count]);
});

class TooMany extends RangeError {
  override name = 'TooMany';
  counts = [4];
}

bothWays(
  'objects are served, with streams, events, errors, indexes and transactions',
  async (t, holder, caller, name) => {
    const spawnAt = ({ library, system }: Node, replica: boolean) => {
      const counter = library.defineObject({
        state: () => 0,
        emits: 0,
        errors: { TooMany },
        atomic: ['addBoth'],
        indexes: { sum: (sum: number) => sum },
        methods: {
          add: (ctx): number => ++ctx.state,
          fail: () => Promise.reject(new TooMany('no')),
          async *count(ctx) {
            yield await Promise.resolve('counting');
            ctx.emit(++ctx.state);
          },
          async addBoth(ctx, other: string): Promise<number> {
            return ++ctx.state + (await counters.of(other).add());
          },
        },
      });
      const counters = library.spawnObjects(system, counter, `counters-${name}`, { shards: 2, durable: true, replica });
      return counters;
    };
    spawnAt(holder, true);
    const counters = spawnAt(caller, false);
    const [tea, { library }] = [counters.of('tea'), caller];
    const events: unknown[] = [];
    t.false(await library.exists(tea));
    library.emitted(tea).subscribe((each) => events.push(each));
    t.deepEqual(await itemsOf(tea.count()), ['counting']);
    t.deepEqual(events, [{ kind: 'event', event: 1 }]);
    t.like(await t.throwsAsync(tea.fail(), { instanceOf: TooMany }), { counts: [4] });
    t.is(await tea.addBoth('rum'), 3);
    t.is(await counters.index('sum').count(), 2);
    t.true(await library.exists(tea));
  },
);

bothWays('a schedule gives jobs to a worker, and a sharded map shares its entries', async (t, first, second, name) => {
  let runs = 0;
  const queue = first.library.jobs<null>(first.system, `queue-${name}`);
  await queue.repeat('sync', null, { every: 50, skipStale: true });
  const worker = second.library.jobs(second.system, `queue-${name}`, (_: null) => void runs++);
  await eventually(() => runs >= 3, 'jobs of the schedule');
  await worker.pause();
  const mapAt = ({ library, system }: Node) => library.sharedMap(system, `prices-${name}`, { shards: 2 });
  await mapAt(first).set('tea', 3);
  t.like(await mapAt(second).fetch('tea'), { value: 3 });
});

mixed('one deploy brings this release and a new version of a function', async (t, old, own) => {
  const v0 = (sum: number, n: number, ctx: core.Context): number => (ctx.reply(sum + n), sum + n);
  const v1 = (sum: number, n: number, ctx: core.Context): number => v0(sum, 10 * n, ctx);
  const previous = { version: 0, f: v0, initialState: 0, upgrade: (sum: number) => 100 * sum };
  const spawnAt = ({ library, system }: Node, f: typeof v0, versioned = {}) => {
    const props = { initialState: 0, durable: true, ...versioned };
    const one = library.spawnReplicated(system, f, 'one', props);
    const keyed = library.spawnSharded(system, f, 'keyed', { ...props, shards: 2 });
    const add = async (ref: core.GroupRef<number>) =>
      (await library.ask(ref, 1, { replies: 'all', timeout: 60_000 })).map(({ value }) => value);
    /** The different replies of all replicas of both actors. */
    const addToBoth = async () => [...new Set([...(await add(one)), ...(await add(keyed.of('ann')))])];
    return { refs: [one, keyed], addToBoth };
  };
  const a = spawnAt(old, v0);
  t.deepEqual(await a.addToBoth(), [1]);
  const b = spawnAt(own, v1, { version: 1, previous });
  t.deepEqual([await b.addToBoth(), await a.addToBoth()], [[2], [3]]);
  await eventually(() => core.readiness(own.system).isSafe, 'all copies');
  for (const ref of a.refs) stop(ref);
  await Promise.all(b.refs.map((ref) => core.switchVersion(ref)));
  t.deepEqual(await b.addToBoth(), [310]);
});
