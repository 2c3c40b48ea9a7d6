/** A process whose jobs compute for so many milliseconds as their data says. It tells of each in a line of JSON. */
import { start } from 'nact';
import { groups } from '../../../actors/index.js';
import { jobs } from '../../../actors/toolkit/index.js';

const say = (event: string): void => console.log(JSON.stringify({ event }));

function compute(millis: number): number {
  say('began');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis);
  return millis;
}

await jobs(start(groups({ domain: process.argv[2] ?? '' })), 'reports', compute, { concurrency: 50 }).ready();
say('ready');
