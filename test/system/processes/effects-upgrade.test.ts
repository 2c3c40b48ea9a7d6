/** Calls that release 0.3.0 has refused throw again in a replay of its logs, and work afterwards. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { Nobody, start } from 'nact';
import * as present from '../../../actors/index.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

/** Keeps how each call has ended. */
function attempt(ends: string[], call: string, ctx: present.ReplicatedContext<string>): string[] {
  try {
    if (call === 'send') ctx.send(new Nobody(), 1);
    else ctx.after(3_600_000, 'tick', { name: 'beat', every: 1000 });
    return [...ends, 'works'];
  } catch (error) {
    return [...ends, (error as Error).name];
  }
}

needing(
  test.serial,
  '0.3.0',
  lastRelease,
)('every and a send to an actor end in a replay as at first', async (t) => {
  t.timeout(120_000);
  const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
  const directory = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const older = await load<typeof present>('0.3.0', 'index.js');
  const open = async (name: string, library: typeof present) => {
    const system = start(library.groups({ ...patient, domain, name, logger, directory }));
    const leave = async () => void (await library.leaveDomain(system));
    t.teardown(leave);
    const actor = library.spawnReplicated(system, attempt, 'actor', { initialState: [], durable: true });
    const ends = () => library.read(actor, (all) => all);
    const callBoth = () => Promise.all(['send', 'after'].map((call) => library.multicast(actor, call).durable));
    await ends();
    return { ends, callBoth, leave };
  };
  const refused = (count: number) => Array<string>(count).fill('InvalidOption');

  const first = await open('a', older);
  await first.callBoth();
  await first.leave();
  const a = await open('a', present);
  t.deepEqual(await a.ends(), refused(2));
  const b = await open('b', await load<typeof present>(lastRelease, 'index.js'));
  await b.callBoth();
  const expected = [...refused(2), 'works', 'works'];
  t.deepEqual([await a.ends(), await b.ends()], [expected, expected]);
  await b.leave();
  await a.leave();
  const again = await open('a', present);
  t.deepEqual(await again.ends(), expected);
  t.notRegex(JSON.stringify(lines), /differ|malformed/);
});
