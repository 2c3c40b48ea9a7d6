/**
 * Sorts the test files into *suites*, each of which ava runs in one process.
 *
 * A process takes a second to load ava and the library, and several more until V8 has compiled the hot code. So the
 * files of a folder share a process, and their tests run one at a time. A file that needs a process to itself says so
 * at its top, by a comment `@alone because ...`.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const folder = 'dist/suites';
/** A larger folder has several suites, so that all cores end at about the same time. */
const filesMax = 16;

const isSecondTier = (file) => file.endsWith('.second.ts');
const isAlone = (file) => /@alone \w/.test(readFileSync(`test/${file}`, 'utf8'));

/** The suites of both tiers. Each has a `name`, and the paths of its `files` below `test`. */
export function suites() {
  const all = readdirSync('test', { recursive: true })
    .map((file) => file.replaceAll(path.sep, '/'))
    .filter((file) => /\.(test|second)\.ts$/.test(file))
    .sort();
  const alone = all.filter(isAlone);
  const sharing = all.filter((file) => !alone.includes(file));
  const folders = [...new Set(sharing.map((file) => path.posix.dirname(file)))];
  return [
    ...alone.map((file) => ({ name: file.replace(/(\.test)?\.ts$/, ''), files: [file] })),
    ...folders.flatMap((name) =>
      partsOf(
        name,
        sharing.filter((file) => path.posix.dirname(file) === name),
      ),
    ),
  ];
}

function partsOf(name, files) {
  const count = Math.ceil(files.length / filesMax);
  return Array.from({ length: count }, (_, part) => ({
    name: count === 1 ? name : `${name}-${part + 1}`,
    files: files.filter((_file, at) => at % count === part),
  }));
}

/** Writes a module for each suite to dist/suites. `hasSecondTier` takes a suite's index, and says how much it runs. */
export function writeSuites(hasSecondTier) {
  rmSync(folder, { recursive: true, force: true });
  for (const [index, { name, files }] of suites().entries()) {
    const tests = files.filter((file) => hasSecondTier(index) || !isSecondTier(file));
    if (tests.length === 0) continue;
    const sources = [
      ...(hasSecondTier(index) ? [] : ['harness/suites/first-tier.ts']),
      ...(files.some(isAlone) ? [] : ['harness/suites/in-turn.ts']),
      ...tests,
    ];
    const file = `${folder}/${name}.js`;
    const up = path.posix.relative(path.posix.dirname(file), 'dist/test');
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, sources.map((source) => `import '${up}/${source.replace(/ts$/, 'js')}';\n`).join(''));
  }
}
