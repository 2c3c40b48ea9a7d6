/** Starts the app in each real server, as a process of its own. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../../harness/ports.js';
import { outwardAddress } from '../../../../harness/private-network.js';
import { root, type Stage } from '../../../../harness/stage.js';
import { toolFile } from '../../../../harness/tools.js';
import { runtimes } from '../../../../system/portable/runtimes.js';

/** A way to serve the app. Its process prints its URL. */
export interface Mount {
  readonly isHttp2?: boolean;
  /** What the framework puts before `/api`. */
  readonly basePath?: string | undefined;
  /** True if it lacks its runtime or a private network. */
  readonly isMissing?: boolean;
  start(stage: Stage): ChildProcess | Promise<ChildProcess>;
}

/** One of the servers in main.ts. */
export function served(server: string, runtime: keyof typeof runtimes = 'node'): Mount {
  const [command, ...flags] = runtimes[runtime];
  const main = fileURLToPath(new URL('./main.js', import.meta.url));
  return { isMissing: command === '', start: (stage) => stage.start(server, command, [...flags, main, server]) };
}

const route = `import { startApp } from './app.js';
const api = startApp((request) => request.headers.get('x-user'));
export const GET = api.fetch;
export const POST = api.fetch;
export const OPTIONS = api.fetch;
`;

/** Writes a project with the package installed, and returns its folder. */
function writeNextProject({ folder }: Stage, routing: object): string {
  const project = path.join(folder, 'site');
  const routes = path.join(project, 'app/api/[...path]');
  mkdirSync(routes, { recursive: true });
  symlinkSync(path.join(root, 'node_modules'), path.join(folder, 'node_modules'));
  for (const part of ['package.json', 'dist/package'])
    cpSync(path.join(root, part), path.join(project, 'node_modules/nact-groups', part), { recursive: true });
  symlinkSync(toolFile('next'), path.join(project, 'node_modules/next'));
  const app = readFileSync(new URL('./app.js', import.meta.url), 'utf8').replace(/\/\/# source.*/, '');
  writeFileSync(path.join(routes, 'app.js'), app.replaceAll(/[./]+actors(?:\/web)?(.*)\/index.js/g, 'nact-groups$1'));
  writeFileSync(path.join(routes, 'route.js'), route);
  // Turbopack follows no link out of its root
  const config = { serverExternalPackages: ['nact', 'nact-groups'], turbopack: { root: '/' }, ...routing };
  writeFileSync(path.join(project, 'next.config.mjs'), `export default ${JSON.stringify(config)};`);
  writeFileSync(path.join(project, 'package.json'), '{ "type": "module" }');
  return project;
}

/** A route handler of Next.js. */
export function inNext(command: 'dev' | 'start', routing: { basePath?: string; trailingSlash?: boolean } = {}): Mount {
  return {
    basePath: routing.basePath,
    // Next.js asks the registry for its newest version
    isMissing: outwardAddress('Next.js') === undefined,
    async start(stage) {
      const project = writeNextProject(stage, routing);
      const env = { NEXT_TELEMETRY_DISABLED: '1', NODE_ENV: command === 'dev' ? 'development' : 'production' };
      const next = (...args: string[]) =>
        stage.start('next', process.execPath, [toolFile('next/dist/bin/next'), ...args, project], { env });
      if (command === 'start') {
        const build = next('build');
        await once(build, 'exit');
        if (build.exitCode !== 0) throw new Error(stage.logOf(build));
      }
      return next(command, '--hostname', '127.0.0.1', '--port', String(await freePort()));
    },
  };
}
