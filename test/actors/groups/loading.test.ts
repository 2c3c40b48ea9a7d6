/** What a program loads: a few large files, and rarely used parts only when it needs them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { build } from 'esbuild';
import { run, type Ended } from '../../harness/commands.js';
import { root } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

/** Runs a program in which `loaded()` lists the URLs of all scripts so far. */
async function runProgram(t: ExecutionContext, body: string): Promise<Ended> {
  const program = `
    import { Session } from 'node:inspector';
    // it listens from the start, since the garbage collector removes a script that nothing uses
    const [session, urls] = [new Session(), []];
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
    session.post('Debugger.enable');
    const loaded = () => [...urls];
    ${body}
    process.exit();`;
  const ended = await run(process.execPath, ['--input-type=module', '-e', program], { cwd: root });
  t.is(ended.code, 0, ended.stderr);
  return ended;
}

const imports = `
  const { start } = await import('nact');
  const { groups, memory, memoryHub } = await import('nact-groups');
  const { sharedMap } = await import('nact-groups/toolkit');`;

const dist = `${pathToFileURL(path.join(root, 'dist/package')).href}/`;
const ownOf = (urls: readonly string[]): string[] =>
  urls.flatMap((url) => (url.startsWith(dist) ? [url.slice(dist.length)] : [])).sort();
const packagesOf = (urls: readonly string[]): string[] =>
  [...new Set(urls.flatMap((url) => /.*\/node_modules\/([^/]+)/.exec(url)?.[1] ?? []))].sort();

test('an import and a start load a few files, and neither winston nor a server nor a pool', async (t) => {
  const { stdout, stderr } = await runProgram(
    t,
    `await import('nact');
    await import('rxjs');
    const before = loaded();
    ${imports}
    const imported = loaded();
    await sharedMap(start(groups({ domain: '${freshDomain()}' })), 'map').ready();
    const started = loaded();
    console.log(JSON.stringify([imported, started].map((urls) => urls.filter((url) => !before.includes(url)))));`,
  );
  const [imported, started] = JSON.parse(stdout) as [string[], string[]];
  t.deepEqual(ownOf(started), [
    'actors/groups.js',
    'actors/groups/host/logging/winston.cjs',
    'actors/index.js',
    'actors/toolkit/index.js',
    'actors/toolkit/jobs/pool/starting.js',
    'actors/toolkit/toolkit.js',
  ]);
  const ofCbor = /^(cbor-extract|detect-libc|node-gyp-build-optional-packages|@cbor-extract)$/;
  t.deepEqual(
    packagesOf(imported).filter((name) => !ofCbor.test(name)),
    ['cbor-x', 'croner'],
  );
  t.false(imported.includes('node:http'));
  t.deepEqual(packagesOf(started), packagesOf(imported), stderr);
});

test('only a map with shards loads actors/sharding', async (t) => {
  const { stdout } = await runProgram(
    t,
    `${imports}
    const system = start(groups({ domain: 'd', transport: memory(memoryHub()) }));
    await import('nact-groups/keyv');
    await sharedMap(system, 'whole').set('tea', 1);
    const before = loaded();
    await sharedMap(system, 'parts', { shards: 2 }).set('tea', 1);
    console.log(JSON.stringify([before, loaded()]));`,
  );
  const hasLoaded = (JSON.parse(stdout) as string[][]).map((urls) =>
    ownOf(urls).some((url) => url.startsWith('actors/sharding/')),
  );
  t.deepEqual(hasLoaded, [false, true]);
});

for (const [entries, absent] of [
  [['toolkit', 'sharding'], 'objects'],
  [['objects'], 'toolkit'],
] as const) {
  test(`a program with ${entries.join(' and ')} loads no ${absent}`, async (t) => {
    const use =
      absent === 'objects'
        ? `toolkit.sharedMap(system, 'map', { shards: 1 }).set('k', 1)`
        : `objects.spawnObjects(system, { state: () => 0, methods: { add: (ctx) => ++ctx.state } }, 'o', { shards: 1 }).of('k').add()`;
    const { stdout } = await runProgram(
      t,
      `const { start } = await import('nact');
      const { groups, memory, memoryHub } = await import('nact-groups');
      ${entries.map((entry) => `const ${entry} = await import('nact-groups/${entry}');`).join('')}
      const system = start(groups({ domain: 'd', transport: memory(memoryHub()) }));
      await ${use};
      console.log(JSON.stringify(loaded()));`,
    );
    const urls = ownOf(JSON.parse(stdout) as string[]);
    t.true(urls.includes(`actors/${entries[0]}/index.js`));
    t.deepEqual(
      urls.filter((url) => url.startsWith(`actors/${absent}/`)),
      [],
    );
  });
}

test("a job's thread loads nothing of the library but its own file", async (t) => {
  const entryPoints = ['dist/package/actors/toolkit/jobs/pool/entry.js'];
  const survey = { bundle: true, packages: 'external', format: 'esm', write: false, metafile: true } as const;
  const { metafile } = await build({ ...survey, entryPoints, absWorkingDir: root });
  t.deepEqual(Object.keys(metafile.inputs), entryPoints);
});

test('the first line is written before the process exits, without winston', async (t) => {
  const { stdout, stderr } = await runProgram(
    t,
    `const { start } = await import('nact');
    const { groups, memory, memoryHub } = await import('./dist/actors/index.js');
    const system = start({ name: 's' }, groups({ domain: 'd', transport: memory(memoryHub()) }));
    const { log } = (await import('./dist/actors/groups/host/registry.js')).hosts.get('s');
    log.info('not written');
    log.warn('100%d full', { group: 'g', sizes: [1] });
    console.log(loaded().some((url) => url.endsWith('/winston/logger.js')));`,
  );
  t.regex(stderr, /^\d{4}-\d\d-\d\dT[\d:.]{12}Z warn 100%d full domain=d node=\S+ group=g sizes=\[1\]\n$/);
  t.is(stdout.trim(), 'false');
});

test('a bundler finds winston', async (t) => {
  const survey = { bundle: true, platform: 'node', format: 'esm', write: false, metafile: true } as const;
  const entryPoints = ['dist/package/actors/index.js'];
  const { metafile } = await build({ ...survey, packages: 'external', entryPoints, absWorkingDir: root });
  t.true(Object.values(metafile.inputs).some((input) => input.imports.some((each) => each.path === 'winston')));
});

test('only durable objects load the storage engine', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'nact-groups-loading-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  const { stdout } = await runProgram(
    t,
    `${imports}
    const { defineObject, spawnObjects } = await import('nact-groups/objects');
    const system = start(groups({ domain: 'd', transport: memory(memoryHub()), voters: 1, directory: ${JSON.stringify(directory)} }));
    const text = 'x'.repeat(600_000);
    const note = defineObject({ state: () => '', methods: { write: (ctx) => void (ctx.state = text) } });
    const hasEngine = () => loaded().some((url) => url.includes('/store/engine/'));
    const pause = (millis) => new Promise((resolve) => setTimeout(resolve, millis));
    await sharedMap(system, 'map', { durable: true, shards: 2 }).set('a', text);
    await spawnObjects(system, note, 'drafts', { durable: false }).of('a').write();
    // a checkpoint comes after a second without messages
    await pause(2500);
    console.log(hasEngine());
    await spawnObjects(system, note, 'notes', { durable: true }).of('a').write();
    while (!hasEngine()) await pause(50);`,
  );
  t.is(stdout.trim(), 'false');
});
