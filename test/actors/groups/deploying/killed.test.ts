/** The results of a call are in the log when its caller has the answer (rule U5). */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { start } from 'nact';
import { groups, leaveDomain, memory, memoryHub, multicast, read, spawnReplicated } from '../../../../actors/index.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';

for (const isAsync of [false, true])
  test(`a replay checks the last confirmed call of ${isAsync ? 'an async' : 'a plain'} function`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'killed-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    const { logger, lines } = rememberingLogger();
    const open = (name: string, factor: number) => {
      const [directory, transport] = [join(folder, name), memory(memoryHub())];
      const system = start(groups({ ...patient, domain: 'killed', logger, directory, transport }));
      t.teardown(async () => void (await leaveDomain(system)));
      const add = (sum: number, n: number) => (isAsync ? nextTurn(sum + factor * n) : sum + factor * n);
      return spawnReplicated(system, add, 'sum', { initialState: 0, durable: true });
    };
    const sum = open('first', 1);
    await multicast(sum, 0).durable;
    await multicast(sum, 10).durable;
    await nextTurn();
    // what a kill leaves at this moment
    cpSync(join(folder, 'first'), join(folder, 'second'), { recursive: true });
    t.is(await read(open('second', 2), Number), 20);
    t.regex(lines.join(), /the replay differs from the log in the state/);
  });
