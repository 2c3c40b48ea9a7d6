/** What is measured in a filled domain, with the goals. */
import { setTimeout as sleep } from 'node:timers/promises';
import { sweptKeys } from '../app/work.js';
import { MeasurementFailed } from '../crew.js';
import { inTurns } from '../objects/measure.js';
import { sum } from '../statistics.js';
import type { Step } from './course.js';
import { Domain } from './domain.js';
import { peakOf } from './usage.js';
import { documents, patienceFor } from './work.js';

/** A probe runs for so long before and after a change. A new coordinator may take over only then. */
const marginMillis = 500;
const behindBytes = 2.5e6;

function longestCall(during: string, change: (domain: Domain) => Promise<void>): Step {
  return {
    claims: [{ what: `ms of the longest call in ${during}`, sides: [0], goal: ['<=', 500] }],
    async measure(domain) {
      await domain.at().call('beginProbe', null);
      await sleep(marginMillis);
      await change(domain);
      await domain.still();
      await sleep(marginMillis);
      return [[await domain.at().call('endLoad', null)]];
    },
  };
}

/** A third host gets all objects. */
export const join: Step = { ...longestCall('a join', (domain) => domain.addHost()), hosts: 2 };

/** Each group splits. */
export const split = longestCall('a split', (domain) => domain.at().call('split', null));

/** A new host takes the place of the oldest. */
export const move = longestCall('a move', async (domain) => {
  await domain.addHost();
  await domain.at(domain.hosts.shift()).call('handOver', null);
});

async function restarts(domain: Domain, rounds: number): Promise<number[]> {
  const seconds: number[] = [];
  while (seconds.length < rounds) seconds.push(await domain.restartAll());
  return seconds;
}

async function expectTimers(domain: Domain): Promise<void> {
  const { hasTimers, keys } = domain.setup;
  for (const index of hasTimers ? domain.hosts : []) {
    const timers = await domain.at(index).call('timers', null);
    if (timers !== keys) throw new MeasurementFailed(`server ${index} has ${timers} timers instead of ${keys}`);
  }
}

/** All processes are killed. The memory is that of the fill, the starts, and a read of each object. */
export const stored: Step = {
  checks: true,
  claims: [
    { what: "MB of a host's memory, at most", sides: [0], goal: ['<', 400] },
    { what: 's until answers after kill -9, against empty', sides: [1, 2], goal: ['<=', 2] },
  ],
  async measure(domain, { rounds }) {
    const full = await restarts(domain, rounds);
    await domain.check();
    await expectTimers(domain);
    const few = { ...domain.setup, keys: sweptKeys, textBytes: 4 };
    const empty = await Domain.with(few, domain.hosts.length, (other) => restarts(other, rounds));
    return [[peakOf(domain.samples, 'memory')], full, empty];
  },
};

/** All objects are overwritten so many times. */
export function overwriting(times: number): Step {
  return {
    claims: [{ what: 'MB of disk, against 3 x the data + 128', sides: [0, 1], goal: ['<=', 1] }],
    async measure(domain) {
      const { samples, setup } = domain;
      const from = samples.length;
      for (let time = 0; time < times; time++) await domain.write();
      domain.sample();
      return [[peakOf(samples.slice(from), 'disk')], [(3 * setup.keys * setup.textBytes) / 1e6 + 128]];
    },
  };
}

/** One of so many hosts is killed, misses some writes, and returns. What the others get counts too. */
export function behind(count: number): Step {
  return {
    claims: [{ what: `MB moved as one of ${count} hosts restarts`, sides: [0], goal: ['<', 10] }],
    async measure(domain) {
      const { hosts, deployment, setup } = domain;
      const received = async (indices: readonly number[]): Promise<number> =>
        sum(await Promise.all(indices.map((index) => domain.at(index).call('received', null))));
      while (hosts.length < count) await domain.addHost();
      const { shards } = await domain.at().call('layout', null);
      const victim = hosts.find((index) => shards[0]?.holders.includes(`server-${index}`)) as number;
      await deployment.kill([victim]);
      await domain.write(Math.min(setup.keys, behindBytes / setup.textBytes));
      const before = await received(hosts.filter((index) => index !== victim));
      await deployment.launch(victim);
      await domain.still();
      return [[((await received(hosts)) - before) / 1e6]];
    },
  };
}

/** A collection with 2,000 rows for each megabyte of the plan, and a short one. */
export const paging: Step = {
  claims: [
    { what: 'µs to append and read a page, against 100 rows', sides: [0, 1], goal: ['<=', 1.5] },
    { what: '  with any page instead of the last', sides: [2, 1] },
  ],
  async measure(domain, plan) {
    await Promise.all(domain.deployment.places.map(({ index }) => domain.at(index).call('openRooms', null)));
    const long = 2000 * plan.megabytes;
    const patience = patienceFor(documents(plan.megabytes));
    const side = (length: number, page: 'last' | 'any') => (millis: number) =>
      domain.at().call('visit', { length, page, millis }, patience);
    // the fill is no part of the warm-up
    await side(long, 'last')(plan.millis);
    return inTurns(plan, [side(long, 'last'), side(100, 'last'), side(long, 'any')]);
  },
};
