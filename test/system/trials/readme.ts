/** The README's first command on a clean clone: everything is set up and the demo comes to its end. */
import path from 'node:path';
import { run } from '../../harness/commands.js';
import { root } from '../../harness/stage.js';
import type { Trial } from './trial.js';

const limitMillis = 90_000;
/** Enough to see by how much the bar was missed. */
const runMillisMax = 5 * 60 * 1000;

/** `npm ci && npm start` on a clean clone. */
export const readme: Trial = {
  name: 'readme',
  shows: '`npm ci && npm start` on a clean clone ends well within 90 s, with a warm npm cache',
  async run(stage, report) {
    const clone = path.join(stage.folder, 'x');
    const cloned = await run('git', ['clone', '--quiet', root, clone]);
    report.must('clone', cloned.code === 0, `exit status ${cloned.code}`);
    const from = performance.now();
    const steps = [
      // trials have a private network, so the packages come from npm's cache
      ['npm ci', ['ci', '--offline', '--no-audit']],
      ['npm start', ['start']],
    ] as const;
    for (const [what, args] of steps) {
      const { code, stdout, millis } = await run('npm', args, { cwd: clone, isGroup: true, millisMax: runMillisMax });
      const last = stdout.trim().split('\n').at(-1) ?? '';
      report.must(what, code === 0, `exit status ${code} after ${(millis / 1000).toFixed(1)} s: ${last}`);
    }
    report.atMost('npm ci && npm start', (performance.now() - from) / 1000, limitMillis / 1000, 's');
  },
};
