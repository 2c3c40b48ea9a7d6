/** Sends and failed messages through a rolling deploy from the last release, and the operator's command for them. */
import test from 'ava';
import { start } from 'nact';
import * as present from '../../../actors/index.js';
import { runCli } from '../../harness/commands.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

const large = new Uint8Array(4_000_000);

needing(test.serial, lastRelease)('replicas of two releases stay equal through transfers and a retry', async (t) => {
  t.timeout(120_000);
  const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
  const older = await load<typeof present>(lastRelease, 'index.js');
  let hasBug = true;
  const open = async (name: string, library: typeof present) => {
    const system = start({ name }, library.groups({ ...patient, domain, name, logger }));
    const leave = async () => void (await library.leaveDomain(system));
    t.teardown(leave);
    const props = { initialState: [], digests: 1 };
    const target = library.spawnReplicated(system, (got: string[], id: string) => [...got, id], 'target', props);
    const pass = (made: string[], id: string, ctx: present.ReplicatedContext<string>): string[] => {
      if (hasBug && id === 'huge') for (;;) ctx.send(library.groupRef(system, 'absent'), large);
      ctx.send(target, id);
      return [...made, id];
    };
    const source = library.spawnReplicated(system, pass, 'source', props);
    const got = () => library.read(target, (all) => all);
    const give = (id: string) => library.multicast(source, id).stable;
    await got();
    await give(name);
    await eventually(async () => (await got()).includes(name), `the send of ${name} arrives`);
    return { got, give, leave };
  };
  const failed = (...args: string[]) => runCli('failed', ...args, '--domain', domain);

  const a = await open('a', older);
  const b = await open('b', present);
  await b.give('huge');
  await a.leave();
  const c = await open('c', older);
  t.regex((await failed('list', 'source')).stdout, /too many sends to 'absent'\n {2}"huge"\n.* has 1 failed message/);
  hasBug = false;
  t.regex((await failed('retry', 'source', '--all')).stdout, /has retried 1 message/);
  t.regex((await failed('remove', 'source', '7')).stderr, /has no failed message '7'/);
  await b.leave();
  const d = await open('d', present);
  for (const node of [c, d]) {
    await eventually(async () => (await node.got()).includes('d'), 'both replicas have the last send');
    t.deepEqual(await node.got(), ['a', 'b', 'c', 'huge', 'd']);
  }
  t.notRegex(JSON.stringify(lines), /differ|cannot be (understood|decoded)|malformed|other timers/);
});
