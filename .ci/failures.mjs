/** The open failures: what a hunt or a release check has found, and nobody has mended yet. The file is in git. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';

export const failuresFile = 'test/verification/open-failures.json';

/** What git prints; undefined if it fails. */
export function git(...args) {
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], { encoding: 'utf8' });
  return status === 0 ? stdout.trimEnd() : undefined;
}

/** The tree's commit, and the `changes` since it, those of the open failures aside. */
export function readTree() {
  const commit = git('rev-parse', 'HEAD');
  if (commit === undefined) throw new Error('git finds no commit here: use a clone of the repository');
  return { commit, changes: git('status', '--porcelain', '--untracked-files=normal', '--', `:!${failuresFile}`) };
}

/** Names a failure, and shows whether somebody has edited it. */
const idOf = ({ replay, commit }) => createHash('sha256').update(`${replay} ${commit}`).digest('hex').slice(0, 8);

/** Each has an `id`, the command for a `replay`, the `commit` on which it failed, and `why`. Throws if the file is damaged. */
export function readFailures() {
  try {
    const failures = JSON.parse(readFileSync(failuresFile, 'utf8'));
    if (!Array.isArray(failures)) throw new Error('it holds no list');
    for (const each of failures)
      if (!each || each.id !== idOf(each)) throw new Error(`no hunt has written ${JSON.stringify(each)}`);
    return failures;
  } catch (error) {
    const remedy =
      'Restore it from git; after a merge, keep the entries of both sides. Only `npm run hunt` changes one.';
    throw new Error(`${failuresFile} is damaged: ${error.message}\n${remedy}`);
  }
}

/** Replaces the file in one step. */
export function writeFailures(failures) {
  writeFileSync(`${failuresFile}.new`, `${JSON.stringify(failures, null, 2)}\n`);
  renameSync(`${failuresFile}.new`, failuresFile);
}

/** Adds the failure of a job that has run on this tree. */
export function keepFailure({ name, replay: pattern }, { title, seed, why, output }, { commit, changes }) {
  const options = pattern?.exec(output)?.[0];
  const ofSeed = seed === undefined ? title : title.replace(/--seed \d+ --seeds \d+/, `--seed ${seed} --seeds 1`);
  const replay = options ? `npm run verify -- ${name} ${options}` : ofSeed;
  const id = idOf({ replay, commit });
  console.log(`    replay: ${replay}\n    it is now the open failure ${id}: commit ${failuresFile}`);
  const failure = { id, replay, commit, why: changes ? `${why} (the tree had uncommitted changes)` : why };
  writeFailures([...readFailures().filter((each) => each.id !== id), failure]);
}
