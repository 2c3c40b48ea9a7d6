/** Shards whose holders run this release and the last. */
import test from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as sharding from '../../../actors/sharding/index.js';
import { keysUpTo, listed, orderedBy, placementOf } from '../../actors/sharding/kit.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

needing(test.serial, lastRelease)(
  'beside the last release the holders take turns to order; prefixes and slow keys work',
  async (t) => {
    t.timeout(120_000);
    const present = { ...core, ...sharding };
    const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
    const count: sharding.KeyedFunc<number, number> = async (n, millis, ctx) => {
      await new Promise((resolve) => setTimeout(resolve, millis));
      ctx.reply(n + 1);
      return n + 1;
    };
    const open = async (name: string, library: typeof present, replica = true) => {
      const system = start({ name }, library.groups({ ...patient, domain, name, logger }));
      const leave = async () => void (await library.leaveDomain(system));
      t.teardown(leave);
      const actors = library.spawnSharded(system, count, 'counts', { initialState: 0, shards: 4, replica });
      await actors.ready();
      const add = (key: string, millis = 0) => library.ask(actors.of(key), millis, { replies: 'all', timeout: 60_000 });
      return { system, actors, leave, add };
    };
    const old = await open('old', await load<typeof present>(lastRelease, 'index.js', 'sharding/index.js'));
    const caller = await open('caller', present, false);
    const keys = keysUpTo(12);
    await Promise.all(keys.map((key) => caller.add(key)));
    t.deepEqual(await listed(caller.actors.keys('k1')), ['k1', 'k10', 'k11']);
    const hosts = [await open('a', present), await open('b', present)];
    const isHeld = () => placementOf(caller.actors)?.shards.every(({ holders }) => holders.length === 3) === true;
    await eventually(isHeld, 'three replicas', 60_000);
    t.deepEqual(hosts.map(orderedBy), [2, 1]);
    await caller.add('slow', 300);
    await eventually(() => core.explain(caller.actors).waiting.join().includes("'slow' took"), 'the report', 60_000);
    await Promise.all(keys.flatMap((key) => [old, ...hosts].map(({ add }) => add(key))));
    await old.leave();
    for (const key of keys) t.like(await caller.add(key), [{ value: 5 }, { value: 5 }]);
    t.deepEqual(hosts.map(orderedBy), [4, 0]);
    t.notRegex(JSON.stringify(lines), /differs? |threw|malformed/);
  },
);
