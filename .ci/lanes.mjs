/**
 * Sorts the test files into lanes. A lane is one run of ava.
 *
 * Tests in real time wait much, but need a processor at once when they wake. So several of them run side by side, and
 * tests that only compute take the time that is left. A file that no rule here recognizes runs in real time.
 */
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';

/** Flags by which V8 optimizes later and less. A process of a few seconds spends more on that than it gains. */
export const shortLived = ['--interrupt-budget=600000', '--no-turbo-inlining'];
/** The same for the process of a test file, which runs the protocol for longer and gains from some inlining. */
export const longerLived = ['--interrupt-budget=250000', '--max-inlined-bytecode-size-cumulative=300'];

/** Folders whose tests run in virtual time, or know no time. */
const virtualFolders = ['simulation', 'membership', 'lib', 'trace', 'scenarios', 'explorer', 'growth', 'mutants'];
/** Folders of `npm run test:core`. */
const coreFolders = ['lib', 'membership', 'trace', 'scenarios', 'simulation', 'actors'];
/** Folders of many small files, which share a process: loading and warming up the protocol takes longer than most of them. */
const sharingFolders = ['lib', 'membership', 'trace'];
/** The virtual tests of these folders get a process each. Shorter processes end closer together. */
const largeFolders = ['cuts', 'durable', 'toolkit'];

/** A test that starts programs or opens sockets is recognized by what it imports and calls. */
const outside =
  /from '(node:(child_process|net|dgram|worker_threads)|.*harness\/(examples|commands|ports|private-network)\.js)'|\b(tcp|udpMulticast)\(/;
const waiting = /\b(async|await)\b/;
const hooks = /\btest(\.serial)?\.(before|after|only)/;
/** What a test uses that waits in real time. */
const clocks =
  /\b(setTimeout|setInterval|t\.timeout|performance\.now|Date\.now|memoryHub)\b|\bgroups\(|'node:(http|timers|tls)/;
/** What a test uses that needs a process of its own: it measures the heap, or waits before it declares its tests. */
const solitary = /\b(memoryUsage|gc)\b|'node:v8'|^(const .* = )?await /m;

const folderOf = (file) => file.split('/')[2];
const has = (file, ...patterns) => patterns.some((pattern) => pattern.test(readFileSync(file, 'utf8')));

/** A test file and all helpers that it imports. */
function withHelpers(file, found = new Set()) {
  if (found.has(file) || !file.startsWith('dist/test/') || !existsSync(file)) return found;
  found.add(file);
  for (const [, name] of readFileSync(file, 'utf8').matchAll(/^(?:import|export) (?:.* from )?'(\..*)';$/gm))
    withHelpers(path.posix.join(path.posix.dirname(file), name), found);
  return found;
}

const isCore = (file) => coreFolders.includes(folderOf(file)) && !has(file, outside);
const isTrial = (file) => folderOf(file) === 'trials';
const isSynchronous = (file) =>
  [...virtualFolders, 'docs', 'fuzz'].includes(folderOf(file)) && !has(file, waiting, outside);

/** True if a test waits for nothing, or only for the test kit's virtual time, and can share a process. */
function isVirtual(file) {
  const uses = (...patterns) => [...withHelpers(file)].some((each) => has(each, ...patterns));
  if (isSynchronous(file) || uses(outside, clocks, solitary, hooks)) return false;
  return !uses(waiting) || uses(/\btestDomain\b/);
}

const isComputing = (file) => isSynchronous(file) || isVirtual(file);

/** The name of the process that a file shares with others, if it does. */
function sharedBy(file) {
  if (isVirtual(file)) return largeFolders.includes(folderOf(file)) ? folderOf(file) : 'virtual';
  return sharingFolders.includes(folderOf(file)) && !has(file, hooks) ? folderOf(file) : undefined;
}

/** Replaces the files that share a process by one that imports them. */
function joined(files) {
  const names = files.map(sharedBy);
  const shared = [...new Set(names.filter(Boolean))].map((name) => {
    const parts = files.filter((_, i) => names[i] === name);
    const whole = `dist/test/${name}/all.mjs`;
    mkdirSync(path.dirname(whole), { recursive: true });
    writeFileSync(whole, ['.ci/in-turn.mjs', ...parts].map((file) => `import '../../../${file}';\n`).join(''));
    return whole;
  });
  return [...shared, ...files.filter((_, i) => !names[i])];
}

/** Writes ava's configuration for a lane, and returns its path. */
function lane(name, settings) {
  mkdirSync('dist/lanes', { recursive: true });
  const file = `dist/lanes/${name}.mjs`;
  writeFileSync(
    file,
    `import base from '../../ava.config.js';\nexport default { ...base, ...${JSON.stringify(settings)} };\n`,
  );
  return file;
}

/** The configuration of each lane: with all compiled tests, or with those of the core. */
export function lanes(isCoreOnly) {
  const files = readdirSync('dist/test', { recursive: true })
    .filter((file) => file.endsWith('.test.js'))
    .map((file) => `dist/test/${file}`)
    .filter((file) => !isCoreOnly || isCore(file));
  return {
    computing: lane('computing', {
      files: joined(files.filter(isComputing)),
      concurrency: 2,
      // these tests make much short-lived garbage
      nodeArguments: ['--min-semi-space-size=32', '--max-semi-space-size=32', '--single-threaded-gc', ...longerLived],
      // this lane is slow for as long as the others run
      timeout: '30m',
    }),
    realTime: lane('real-time', {
      files: files.filter((file) => !isComputing(file) && !isTrial(file)),
      concurrency: 3,
    }),
    trials: lane('trials', { files: files.filter(isTrial), concurrency: 1 }),
  };
}
