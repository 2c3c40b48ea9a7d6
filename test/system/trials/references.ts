/** What times are held against, so that no bar states the speed of some machine. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startRemote } from '../../harness/remote.js';
import type { Stage } from '../../harness/stage.js';
import type { BareNode } from './bare-node.js';
import type { Variant } from './table.js';
import { medianOf, type Reference } from './trial.js';

/**
 * Runs Node.js with an empty program so many times, and gives the median. That is a fixed piece of work without the
 * library: it grows on a slow or busy machine, and with no change of ours, unless members are busy meanwhile.
 */
export async function bareStart(count = 5): Promise<Reference> {
  const times: number[] = [];
  while (times.length < count) {
    const from = performance.now();
    // variables such as NODE_OPTIONS would add work
    await promisify(execFile)(process.execPath, ['--eval', ''], { env: {} });
    times.push(performance.now() - from);
  }
  return { name: 'a bare start', millis: medianOf(times) };
}

/**
 * Moves a table from one process to a new one, and gives the time without and with that one's start. It shares no code
 * with the library, so a slower codec does not slow it too.
 */
export async function bareTransfer(stage: Stage, variant: Variant): Promise<Record<'alone' | 'withStart', Reference>> {
  const start = (name: string) => startRemote<BareNode>(stage, name, new URL('./bare-node.js', import.meta.url), null);
  const donor = start('bare-donor');
  const port = await donor.call('offer', variant);
  const from = performance.now();
  const joiner = start('bare-joiner');
  const { millis, entries } = await joiner.call('fetch', port);
  const withStart = { name: 'a bare start and transfer', millis: performance.now() - from };
  await Promise.all([donor.kill(), joiner.kill()]);
  if (entries !== variant.entries) throw new Error(`the bare transfer has ${entries} of ${variant.entries} entries`);
  return { alone: { name: 'a bare transfer', millis }, withStart };
}
