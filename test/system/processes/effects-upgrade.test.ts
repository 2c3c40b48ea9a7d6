/** Calls that the last release refuses throw beside it and in its logs, and work once it has gone. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { Nobody, start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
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

needing(test.serial, lastRelease)('a repeating timer and a send to an actor wait for the upgrade', async (t) => {
  t.timeout(120_000);
  const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
  const directory = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const older = await load<typeof present>(lastRelease, 'index.js');
  const open = async (name: string, library: typeof present) => {
    const system = start(library.groups({ ...patient, domain, name, logger, directory }));
    const leave = async () => void (await library.leaveDomain(system));
    t.teardown(leave);
    const actor = library.spawnReplicated(system, attempt, 'actor', { initialState: [], durable: true });
    const ends = () => library.read(actor, (all) => all);
    const callBoth = () => Promise.all(['send', 'after'].map((call) => library.multicast(actor, call).durable));
    await ends();
    return { actor, ends, callBoth, leave };
  };
  const refused = (count: number) => Array<string>(count).fill('InvalidOption');

  const first = await open('a', older);
  await first.callBoth();
  await first.leave();
  const a = await open('a', present);
  t.deepEqual(await a.ends(), refused(2));
  const b = await open('b', older);
  await b.callBoth();
  t.deepEqual([await a.ends(), await b.ends()], [refused(4), refused(4)]);
  t.regex(JSON.stringify(lines), /ctx.after with every throws while a member of 'actor' runs release 0.3.0/);
  await b.leave();
  await firstValueFrom(present.views(a.actor).pipe(filter(({ members }) => members.length === 1)));
  await a.callBoth();
  await a.leave();
  const again = await open('a', present);
  t.deepEqual(await again.ends(), [...refused(4), 'works', 'works']);
  t.notRegex(JSON.stringify(lines), /differ|malformed/);
  // it would let the timer fire once, and then differ
  await t.throwsAsync(open('c', older));
  t.regex(JSON.stringify(lines), /malformed timers/);
});
