/** The README's first command on a clean clone: everything is set up and the demo comes to its end. */
import path from 'node:path';
import { run } from '../../harness/commands.js';
import { root } from '../../harness/stage.js';
import type { Trial } from './trial.js';

/** Times the bare compiler and the demo alone. The rest is for the packages and the other steps of the build. */
const timesMax = 2;
/** Enough to see by how much the bar was missed. */
const runMillisMax = 5 * 60 * 1000;

/** `npm ci && npm start` on a clean clone. */
export const readme: Trial = {
  name: 'readme',
  shows:
    '`npm ci && npm start` on a clean clone takes at most twice what the compiler and the demo take, with a warm npm cache',
  async run(stage, report) {
    const clone = path.join(stage.folder, 'x');
    const cloned = await run('git', ['clone', '--quiet', root, clone]);
    report.must('clone', cloned.code === 0, `exit status ${cloned.code}`);
    const step = async (what: string, command: string, ...args: string[]): Promise<number> => {
      const { code, stdout, millis } = await run(command, args, { cwd: clone, isGroup: true, millisMax: runMillisMax });
      const last = stdout.trim().split('\n').at(-1) ?? '';
      report.must(what, code === 0, `exit status ${code} after ${(millis / 1000).toFixed(1)} s: ${last}`);
      return millis;
    };
    // trials have a private network, so the packages come from npm's cache
    const install = await step('npm ci', 'npm', 'ci', '--offline', '--no-audit');
    const start = await step('npm start', 'npm', 'start');
    const demo = await step('the demo alone', process.execPath, 'dist/package/actors/operations/cli/cli.js', 'demo');
    const compiler = await step('the compiler alone', path.join(clone, 'node_modules/.bin/tsc'), '-b', '--force');
    const bare = { name: 'the compiler and the demo', millis: compiler + demo };
    report.within('npm ci && npm start', install + start, timesMax, bare);
  },
};
