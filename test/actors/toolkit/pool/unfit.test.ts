/** Queues whose module does not load, with real threads and processes. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { groups, leaveDomain, memory, memoryHub, readiness } from '../../../../actors/index.js';
import { jobs, type JobsOptions } from '../../../../actors/toolkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { times } from '../trio.js';

const healthy = 'export default (stop, job) => (stop ? process.exit(1) : job.attempt);';

function queueWith(t: ExecutionContext, source: string, options: JobsOptions, name = 'job.mjs') {
  const [domain, file] = [freshDomain(), path.join(stageOf(t).folder, name)];
  const { logger, lines } = rememberingLogger();
  const system = start({ name: domain }, groups({ domain, logger, transport: memory(memoryHub()) }));
  t.teardown(() => leaveDomain(system));
  writeFileSync(file, source);
  const said = (text: RegExp) => eventually(() => lines.some((line) => text.test(line)), String(text));
  return { system, file, said, queue: jobs<boolean>(system, 'work', file, { attempts: 1, ...options }) };
}

const faults = {
  'a missing import': [`import './absent.mjs'; ${healthy}`, /absent\.mjs/],
  'a syntax error': ['export default (', /SyntaxError/],
  'no default export': ['export const work = () => 1;', /no function .*work/],
  'a throw': [`throw new Error('no key'); ${healthy}`, /no key/],
  'an unhandled rejection': [`Promise.reject(new Error('no database')); ${healthy}`, /no database/],
  'an exit': [`process.exit(0); ${healthy}`, /exited with code 0/],
} as const;

for (const isolation of sweep(['process', 'thread'] as const)) {
  for (const [fault, [source, why]] of Object.entries(faults)) {
    test.serial(`${isolation}: a module with ${fault} leaves all jobs to others, and says so`, async (t) => {
      const { system, queue, said } = queueWith(t, source, { isolation });
      const results = times(4, () => queue.add(false).done);
      await queue.ready();
      await said(new RegExp(`^error .*takes no jobs of .*work.*job\\.mjs.*${why.source}`));
      t.like(await queue.counts(), { waiting: 4, running: 0, failed: 0 });
      jobs(system, 'work', (_, { attempt }) => attempt);
      t.deepEqual(await Promise.all(results), [1, 1, 1, 1]);
    });
  }

  secondTier(
    `${isolation}: a process is not ready until its module has loaded, which halts a rolling deploy`,
    async (t) => {
      const { system, queue, file } = queueWith(t, 'export default (', { isolation });
      await queue.ready();
      t.like(readiness(system), { isReady: false, isSafe: false });
      t.regex(readiness(system).reasons.join(), /module of .*work.* has not loaded/);
      writeFileSync(file, healthy);
      await eventually(() => readiness(system).isSafe, 'the mended module has loaded');
    },
  );

  test(`${isolation}: a module that breaks later fails no job, and works again when it is mended`, async (t) => {
    const { queue, file, said } = queueWith(t, healthy, { isolation });
    await queue.ready();
    writeFileSync(file, 'process.exit(2);');
    await t.throwsAsync(queue.add(true).done, { message: /exited with code 1/ });
    const { done } = queue.add(false);
    await said(/takes no jobs .*exited with code 2/);
    t.like(await queue.counts(), { waiting: 1, failed: 1 });
    writeFileSync(file, healthy);
    await t.notThrowsAsync(done);
  });

  test(`${isolation}: a module that loads only once does all jobs, one at a time`, async (t) => {
    const source = `
      import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
      import { setTimeout as sleep } from 'node:timers/promises';
      const loads = import.meta.filename + '.loads';
      appendFileSync(loads, 'x');
      mkdirSync(import.meta.filename + '.lock');
      export default async () => {
        while (readFileSync(loads).length < 2) await sleep(5);
        return 'done';
      };`;
    const { queue, said } = queueWith(t, source, { isolation, concurrency: 3 });
    await queue.ready();
    const results = times(6, () => queue.add(false).done);
    await said(/takes only \d of 3 jobs .*EEXIST/);
    t.deepEqual(new Set(await Promise.all(results)), new Set(['done']));
    t.is(await queue.add(false).done, 'done');
  });

  test(`${isolation}: a module that never finishes loading takes no jobs, and holds nothing up`, async (t) => {
    const { queue, said } = queueWith(t, `await new Promise(() => {}); ${healthy}`, { isolation, timeLimit: 1 });
    await Promise.all([queue.add(false), queue.ready(), said(/takes no jobs .*still loading/)]);
    t.like(await queue.counts(), { waiting: 1 });
    await queue.close();
  });

  test(`${isolation}: a module that opens its own queue is loaded once`, async (t) => {
    const urlOf = (file: string) => JSON.stringify(new URL(`../../../../actors/${file}`, import.meta.url));
    const source = `
      import { appendFileSync, readFileSync } from 'node:fs';
      import { createRequire } from 'node:module';
      import { groups, memory, memoryHub } from ${urlOf('index.js')};
      import { jobs } from ${urlOf('toolkit/index.js')};
      const loads = import.meta.filename + '.loads';
      appendFileSync(loads, 'x');
      const system = createRequire(${urlOf('index.js')})('nact').start(groups({ domain: 'inner', transport: memory(memoryHub()) }));
      const inner = readFileSync(loads).length < 2 && jobs(system, 'work', import.meta.url, { isolation: '${isolation}' });
      export default async () => (await inner.ready(), readFileSync(loads).length);`;
    t.is(await queueWith(t, source, { isolation }).queue.add(false).done, 1);
  });
}

test("ready() rejects if a bundler's copy of the module does not load, and names the recipe", async (t) => {
  const name = '0123456789abcdef0123.mjs';
  const { queue } = queueWith(t, faults['a missing import'][0], {}, name);
  await t.throwsAsync(queue.ready(), { name: 'InvalidOption', message: /absent\.mjs.*bundler.*path\.resolve/s });
  await t.notThrowsAsync(queueWith(t, healthy, {}, name).queue.ready());
});
