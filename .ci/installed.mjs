/**
 * Tries the package as its users get it. This packs it once, has publint and arethetypeswrong look at it, and installs
 * it into an empty project. There it uses the package by `import`, by `require`, from TypeScript, by its command and
 * with its test kit. It prints the size of what comes with the package, and with `--tree` every package of that.
 *
 * With `--sources` it also tries the package as npm builds it: from the URL of this repository, as it was last
 * committed, and from this folder.
 *
 * From elsewhere it takes only the packages that nact-groups depends on, from npm's cache or registry. If it cannot get
 * them, it prints why it has skipped the rest. Where the variable CI is set, it fails instead.
 */
import { spawnSync } from 'node:child_process';
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const project = mkdtempSync(path.join(tmpdir(), 'nact-groups-installed-'));
const { devDependencies } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
const npm = ['--no-audit', '--no-fund', '--ignore-scripts', '--loglevel=error'];

function run(command, args, options = {}) {
  const { error, status, stdout, stderr } = spawnSync(command, args, { cwd: project, encoding: 'utf8', ...options });
  return { ok: error === undefined && status === 0, stdout, text: `${error?.message ?? ''}${stdout}${stderr}`.trim() };
}

function must(what, command, args) {
  const { ok, text, stdout } = run(command, args);
  if (!ok) throw new Error(`${what}:\n${text}`);
  return stdout;
}

function write(file, text) {
  writeFileSync(path.join(project, file), text);
}

/** A tool that tools.mjs has installed. */
function bin(name) {
  return path.join(root, '.ci/node_modules/.bin', name);
}

/** The bytes that `du` shows for a folder where a block has 4 KiB, as on ext4 and APFS. */
function sizeOnDisk(folder) {
  const block = 4096;
  const sizes = readdirSync(folder, { recursive: true }).map((name) => lstatSync(path.join(folder, name)).size);
  return sizes.reduce((sum, size) => sum + Math.max(1, Math.ceil(size / block)) * block, block);
}

/** A program that makes a group and reads its state; `load` is the code that imports the modules. */
const program = (load) => `${load}
async function main() {
  const system = start(groups({ domain: 'installed', transport: memory(memoryHub()) }));
  const stock = spawnReplicated(system, (state, { sku, n }) => ({ ...state, [sku]: (state[sku] ?? 0) + n }), 'stock', {
    initialState: {},
  });
  dispatch(stock, { sku: 'tea', n: 5 });
  if ((await read(stock, (state) => state.tea)) !== 5) throw new Error('not what was sent');
  const carts = spawnSharded(system, (skus, sku) => [...skus, sku], 'carts', { initialState: [], shards: 2 });
  dispatch(carts.of('ann'), 'tea');
  if ((await read(carts.of('ann'), String)) !== 'tea') throw new Error('not what was sent to a key');
  await leaveDomain(system);
  const domain = await testDomain({ spawn: (each) => spawnReplicated(each, (sum, n) => sum + n, 'sum', { initialState: 0 }) });
  dispatch(domain.node('a').actors, 3);
  await domain.expectConverged();
  domain.stop();
  // one copy, however it is loaded
  if ((await import('nact-groups')).groups !== groups) throw new Error('two copies of the library');
  console.log('works');
}
main();
`;

const names = 'groups, leaveDomain, memory, memoryHub, read, spawnReplicated';
const typed = `
const system = start(groups({ domain: 'installed' }));
const stock = spawnReplicated(system, (state: number, { n }: { n: number }) => state + n, 'stock', { initialState: 0 });
dispatch(stock, { n: 5 });
// @ts-expect-error a message of another type
dispatch(stock, { m: 5 });
export const sum: Promise<number> = read(stock, (state) => state);
const carts = spawnSharded(system, (skus: string[], sku: string) => [...skus, sku], 'carts', { initialState: [] });
// @ts-expect-error a message of another type
dispatch(carts.of('ann'), 5);
export const skus: Promise<string[]> = read(carts.of('ann'), (state) => state);
export const domain: Promise<TestDomain<number>> = testDomain({ spawn: () => 5 });
`;
const imports = `import { dispatch, start } from 'nact';
import { groups, read, spawnReplicated } from 'nact-groups';
import { spawnSharded } from 'nact-groups/sharding';
import { testDomain, type TestDomain } from 'nact-groups/testkit';
${typed}`;
const requires = `import nact = require('nact');
import library = require('nact-groups');
import sharding = require('nact-groups/sharding');
import kit = require('nact-groups/testkit');
import type { TestDomain } from 'nact-groups/testkit' with { 'resolution-mode': 'import' };
const { dispatch, start } = nact;
const { groups, read, spawnReplicated } = library;
const { spawnSharded } = sharding;
const { testDomain } = kit;
${typed}`;

/** Links from the package's guides to files that are not in the package. They would be dead for users who have installed it. */
function deadLinks(files) {
  const packed = new Set(files.map((file) => file.path));
  return [...packed]
    .filter((file) => file.endsWith('.md'))
    .flatMap((file) => {
      const text = readFileSync(path.join(root, file), 'utf8').replace(/^```[^]*?^```$/gm, '');
      return [...text.matchAll(/\]\((?!https?:|#)([^)\s#]+)/g)]
        .map(([, link]) => path.posix.join(path.posix.dirname(file), link))
        // a link to a source is for readers in a clone; the page of an example shows all its code
        .filter((linked) => !packed.has(linked) && !linked.endsWith('.ts'))
        .map((linked) => `${file} links to ${linked}`);
    });
}

/** Imports of modules that are not in the package. No test would notice, since a clone has them. */
function deadImports(files) {
  const packed = new Set(files.map((file) => file.path));
  const specifier = /(?:^import |^(?:import|export) .* from |\bimport\()['"](\.[^'"]*)['"]/gm;
  return [...packed]
    .filter((file) => file.endsWith('.js'))
    .flatMap((file) =>
      [...readFileSync(path.join(root, file), 'utf8').matchAll(specifier)]
        .filter(([, name]) => !packed.has(path.posix.join(file, '..', name)))
        .map(([, name]) => `${file} imports ${name}`),
    );
}

function check() {
  const [packed] = JSON.parse(must('npm pack', 'npm', ['pack', root, '--json', ...npm]));
  const dead = [...deadLinks(packed.files), ...deadImports(packed.files)];
  if (dead.length > 0) throw new Error(`not in the package (see 'files' of package.json):\n${dead.join('\n')}`);
  const unwanted = packed.files.map((each) => each.path).filter((each) => /(?<!\.d)\.ts$|\.(map|java|c)$/.test(each));
  if (unwanted.length > 0) throw new Error(`sources or source maps are in the package:\n${unwanted.join('\n')}`);
  const file = path.join(project, packed.filename);
  must('publint', bin('publint'), [file, '--strict']);
  must('arethetypeswrong', process.execPath, [bin('attw'), file, '--profile', 'strict']);
  write('package.json', JSON.stringify({ name: 'installed', private: true }));
  const types = `@types/node@${devDependencies['@types/node']}`;
  const wanted = [`./${packed.filename}`, `nact@${devDependencies.nact}`, `rxjs@${devDependencies.rxjs}`, types];
  const installed = run('npm', ['install', '--prefer-offline', '--fetch-retries=0', ...npm, ...wanted]);
  if (!installed.ok) {
    // if npm cannot reach its registry, it fails in several ways, and not all of them say so
    const asked = run('npm', ['view', 'nact', 'version', '--prefer-online', '--fetch-retries=0']);
    if (!asked.ok) {
      const why =
        /^npm error (?:network )?(request to .*|code E.*)$/m.exec(asked.text)?.[1] ?? asked.text.split('\n')[0];
      const reason = `the package is not installed into an empty project: npm's registry cannot be reached: ${why}`;
      if (process.env.CI) throw new Error(reason);
      console.log(`skipped: ${reason}`);
      return;
    }
  }
  if (!installed.ok) throw new Error(`npm install:\n${installed.text}`);
  reportDependencies();

  const load = `import { dispatch, start } from 'nact';\nimport { ${names} } from 'nact-groups';\nimport { spawnSharded } from 'nact-groups/sharding';\nimport { testDomain } from 'nact-groups/testkit';`;
  const required = `const { dispatch, start } = require('nact');\nconst { ${names} } = require('nact-groups');\nconst { spawnSharded } = require('nact-groups/sharding');\nconst { testDomain } = require('nact-groups/testkit');`;
  write('imports.mjs', program(load));
  write('requires.cjs', program(required));
  for (const file of ['imports.mjs', 'requires.cjs']) must(file, process.execPath, ['--no-warnings', file]);
  const command = path.join(project, 'node_modules/.bin/nact-groups');
  must('nact-groups --help', command, ['--help']);
  // the data set that the demo shows in a clone is not among the dependencies
  const demo = must('nact-groups demo', command, ['demo', '--nodes', '3', '--events', '20000']);
  if (!demo.startsWith('20,000 made-up flights;')) throw new Error(`nact-groups demo:\n${demo}`);
  // this loads the module of every benchmark
  must('nact-groups bench', command, ['bench', 'help', 'all']);

  const tsc = path.join(root, 'node_modules/typescript/bin/tsc');
  for (const [module, moduleResolution, sources] of [
    ['nodenext', 'nodenext', { 'typed.mts': imports, 'typed.cts': requires }],
    ['esnext', 'bundler', { 'typed.ts': imports }],
  ]) {
    const folder = `types-${moduleResolution}`;
    mkdirSync(path.join(project, folder));
    for (const [file, text] of Object.entries(sources)) write(path.join(folder, file), text);
    // this checks the package's own types, not those of the libraries that it depends on
    const compilerOptions = { strict: true, noEmit: true, target: 'es2023', module, moduleResolution, types: ['node'] };
    write(
      path.join(folder, 'tsconfig.json'),
      JSON.stringify({ compilerOptions: { ...compilerOptions, skipLibCheck: true } }),
    );
    must(`TypeScript, ${moduleResolution}`, process.execPath, [tsc, '-p', folder]);
  }
  if (process.argv.includes('--sources')) checkSources();
}

/** Checks that what npm builds works like the packed file, and that a folder that was not built says so. */
function checkSources() {
  const clone = path.join(project, 'clone');
  must('git clone', 'git', ['clone', '--quiet', root, clone]);
  // `npm run` passes on this repository's .npmrc, and a user's project has npm's defaults
  const asUser = ['--ignore-scripts=false', '--loglevel=error'];
  const install = ['install', '--prefer-offline', '--install-links', '--no-audit', '--no-fund', ...asUser];
  const bare = run('npm', [...install, clone]);
  if (bare.ok || !/npm ci && npm run build/.test(bare.text))
    throw new Error(`a folder that was not built:\n${bare.text}`);
  for (const source of [root, `git+file://${clone}`]) {
    rmSync(path.join(project, 'node_modules/nact-groups'), { recursive: true });
    must(`npm install ${source}`, 'npm', [...install, source]);
    must(`imports.mjs, from ${source}`, process.execPath, ['--no-warnings', 'imports.mjs']);
  }
  console.log('npm builds it from a repository and from a folder');
}

/** Prints the sizes of the packages that come with this one. */
function reportDependencies() {
  const modules = path.join(project, 'node_modules');
  const { packages } = JSON.parse(readFileSync(path.join(modules, '.package-lock.json'), 'utf8'));
  const kB = (bytes) => `${Math.round(bytes / 1000)} kB`;
  const others = Object.keys(packages)
    .filter((folder) => !/(^|\/)(nact-groups|@types\/node|undici-types)$/.test(folder))
    .map((folder) => ({ name: path.basename(folder), onDisk: sizeOnDisk(path.join(project, folder)) }))
    .sort((one, other) => other.onDisk - one.onDisk);
  const onDisk = others.reduce((sum, each) => sum + each.onDisk, 0);
  const largest = others.slice(0, 8).map((each) => `${each.name} ${kB(each.onDisk)}`);
  console.log(`it brings ${others.length} packages of others, ${kB(onDisk)} on disk: ${largest.join(', ')}, ...`);
  if (process.argv.includes('--tree')) console.log(must('npm ls', 'npm', ['ls', '--all', '--omit=dev']).trim());
}

try {
  check();
} finally {
  rmSync(project, { recursive: true, force: true });
}
