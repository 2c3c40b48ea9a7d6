/** A process whose jobs compute for so many milliseconds as their data says. It tells of each in a line of JSON. */
import { start } from 'nact';
import { groups, leaveDomain } from '../../../../actors/index.js';
import { jobs, sharedMap } from '../../../../actors/toolkit/index.js';

const say = (event: string): void => console.log(JSON.stringify({ event }));

const system = start(groups({ domain: process.argv[2] ?? '' }));
const reports = sharedMap<number>(system, 'reports');
process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));

/** A negative time has the job store its result before it returns. */
function compute(millis: number): number | Promise<number> {
  say('began');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Math.abs(millis));
  return millis < 0 ? reports.set('last', millis).then(() => millis) : millis;
}

await reports.ready();
await jobs(system, 'reports', compute, { concurrency: 50 }).ready();
say('ready');
