/** Hosts lose their power at the steps of a transfer of rows. */
import test from 'ava';
import { sweep } from '../../../../harness/tiers.js';
import { filled } from './kit.js';

/** The questions and answers of each kind of transfer, and some milliseconds after the last. */
const steps = { join: 48, restart: 30, split: 30 };

/** Declares tests for one in so many steps. */
export function testCrashes(stride: number): void {
  for (const kind of ['join', 'restart', 'split'] as const) {
    for (const [i, victim] of sweep([...['sender', 'receiver', 'all'].entries()], [[2, 'all']])) {
      for (let step = (5 * i + 2) % stride; step < steps[kind]; step += stride) {
        test.serial(`a ${kind} ends although power fails at step ${step}: ${victim}`, async (t) => {
          const { domain, tap, docs, write, expectWhole } = await filled(t, { seed: step + 1 });
          if (kind !== 'split') await domain.leave('c');
          await domain.until(write(6));
          const hosts = kind === 'join' ? 'abd' : 'abc';
          const seen: string[] = [];
          tap.delay = ({ from, to }) => void seen.push({ sender: from, receiver: to }[victim] ?? hosts);
          const split = kind === 'split' ? docs().split(0) : void domain.start(hosts.charAt(2));
          if (!split) await domain.until(() => seen.length > 0);
          const written = write(3);
          const isJoined = (): boolean => domain.log.some((line) => line.includes('bytes of rows'));
          if (!split) await domain.until(() => seen.length > step || isJoined());
          if (seen.length <= step) await domain.advance(step + 1 - seen.length);
          const victims = seen[step] ?? (victim === 'all' ? hosts : hosts.charAt((step + i) % 3));
          domain.losePower(...victims);
          // the others go on without a single host
          if (victim !== 'all') await domain.until(written, 20_000);
          for (const name of victims) domain.start(name);
          await domain.until(Promise.allSettled([written, split]), 120_000);
          await domain.until(write(3));
          await expectWhole();
        });
      }
    }
  }
}
