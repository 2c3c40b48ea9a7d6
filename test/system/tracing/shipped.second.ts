/** A server that is shipped with only the files that a tracer has found. */
import { once } from 'node:events';
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import test from 'ava';
import { run } from '../../harness/commands.js';
import { freePort } from '../../harness/ports.js';
import { outwardAddress } from '../../harness/private-network.js';
import { root, stageOf } from '../../harness/stage.js';
import { toolFile } from '../../harness/tools.js';
import { eventually } from '../../harness/waiting.js';

interface Tracer {
  nodeFileTrace(files: string[], options: { base: string }): Promise<{ fileList: Set<string> }>;
}

/** Uses each program that the library starts, and each file that it serves. */
const report = `
import { readdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { groups, inspector, leaveDomain, memory, memoryHub } from 'nact-groups';
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { jobs } from 'nact-groups/toolkit';

export async function report(folder) {
  const [directory, job] = ['data', 'job.mjs'].map((name) => [folder, name].join('/'));
  let lack;
  const log = (...entry) => void (lack ??= /stay in memory.*/.exec(JSON.stringify(entry))?.[0]);
  const logger = { log, debug: log, info: log, warn: log, error: log };
  const page = inspector({ port: 0 });
  const system = start(groups({ domain: 'shop', directory, logger, transport: memory(memoryHub()) }), page);

  const note = defineObject({ state: () => '', methods: { add: (ctx, text) => void (ctx.state += text) } });
  await spawnObjects(system, note, 'notes', { durable: true }).of('long').add('x'.repeat(600_000));
  const hasStore = () => readdirSync(directory, { recursive: true }).some((name) => name.endsWith('SEAL'));
  while (!lack && !hasStore()) await sleep(20);
  const found = { store: lack ?? 'on disk' };

  writeFileSync(job, 'export default (n) => 2 * n;');
  for (const isolation of ['thread', 'process'])
    found[isolation] = await jobs(system, isolation, job, { isolation }).add(21).done.catch(String);

  const url = await page.url;
  const html = await (await fetch(url)).text();
  const parts = ['', ...Array.from(html.matchAll(/(?:src|href)="\\/(.+?)"/g), ([, part]) => part)];
  found.page = await Promise.all(parts.map(async (part) => (await fetch(url + part)).status));
  await leaveDomain(system);
  return JSON.stringify(found);
}`;
const whole = { store: 'on disk', thread: 42, process: 42, page: [200, 200, 200, 200, 200, 200] };

/** Writes a project with the package installed, and returns its folder. Its links still work in a copy of the root. */
function writeProject(folder: string, sources: Readonly<Record<string, string>>): string {
  const project = path.join(folder, 'site');
  const link = (target: string, place: string): void => symlinkSync(path.relative(path.dirname(place), target), place);
  for (const part of ['package.json', 'dist/package'])
    cpSync(path.join(root, part), path.join(project, 'node_modules/nact-groups', part), { recursive: true });
  link(path.join(root, 'node_modules'), path.join(folder, 'node_modules'));
  link(toolFile('next'), path.join(project, 'node_modules/next'));
  for (const [name, text] of Object.entries({ ...sources, 'report.js': report, 'package.json': '{"type":"module"}' })) {
    mkdirSync(path.dirname(path.join(project, name)), { recursive: true });
    writeFileSync(path.join(project, name), text);
  }
  return project;
}

test('the files that @vercel/nft finds have the store, the job pools and the inspector', async (t) => {
  const { folder } = stageOf(t);
  const [build, image] = [path.join(folder, 'build'), path.join(folder, 'image')];
  const source = "import { report } from './report.js'; console.log(await report(process.argv[2]));";
  const main = path.join(writeProject(build, { 'main.js': source }), 'main.js');
  const tracer = createRequire(import.meta.url)(toolFile('next/dist/compiled/@vercel/nft')) as Tracer;
  for (const file of (await tracer.nodeFileTrace([main], { base: '/' })).fileList)
    cpSync(path.join('/', file), path.join(image, file), { recursive: true, verbatimSymlinks: true });
  rmSync(build, { recursive: true });
  const { stdout, stderr } = await run(process.execPath, [path.join(image, main), folder]);
  t.is(stdout.trim(), JSON.stringify(whole), stderr);
});

// Next.js asks the registry for its newest version
const withNext = outwardAddress('Next.js') === undefined ? test.skip : test;

withNext('a standalone build of Next.js has the store, the job pools and the inspector', async (t) => {
  const stage = stageOf(t);
  const [build, image] = [path.join(stage.folder, 'build'), path.join(stage.folder, 'image')];
  const config = { serverExternalPackages: ['nact', 'nact-groups'], output: 'standalone', outputFileTracingRoot: '/' };
  const project = writeProject(build, {
    'next.config.mjs': `export default ${JSON.stringify(config)};`,
    'app/report/route.js': `import { report } from '../../report.js';
      export const POST = async (request) => new Response(await report(await request.text()));`,
  });
  const port = String(await freePort());
  const env = { NEXT_TELEMETRY_DISABLED: '1', NODE_ENV: 'production', HOSTNAME: '127.0.0.1', PORT: port };
  const building = stage.start('build', process.execPath, [toolFile('next/dist/bin/next'), 'build', project], { env });
  await once(building, 'exit');
  t.is(building.exitCode, 0, stage.logOf(building));
  cpSync(path.join(project, '.next/standalone'), image, { recursive: true, verbatimSymlinks: true });
  rmSync(build, { recursive: true });

  const server = stage.start('server', process.execPath, [path.join(image, project, 'server.js')], { env });
  const url = `http://127.0.0.1:${port}/report`;
  await eventually(() => fetch(url).then(Boolean, () => false), 'the server');
  const answer = await fetch(url, { method: 'POST', body: stage.folder });
  t.is(await answer.text(), JSON.stringify(whole), stage.logOf(server));
});
