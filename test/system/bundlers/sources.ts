/** The files of a project that each bundler builds, with the manual's settings. */

/** `report` tries the manual's recipe, and then the URL that works without a bundler. */
const shop = `
import path from 'node:path';
import { start } from 'nact';
import { groups, leaveDomain, memory, memoryHub } from 'nact-groups';
import { jobs } from 'nact-groups/toolkit';

async function outcomeOf(system, name, module, options) {
  let queue;
  try {
    queue = jobs(system, name, module(), options);
    await queue.ready();
  } catch (error) {
    return /With a bundler/.test(error.message) ? error.name : error.message;
  }
  return queue.add(21).done.catch(String);
}

export async function report() {
  const system = start(groups({ domain: 'shop', transport: memory(memoryHub()) }));
  const outcomes = [
    await outcomeOf(system, 'a', () => path.resolve('jobs/double.js')),
    await outcomeOf(system, 'b', () => path.resolve('jobs/double.js'), { isolation: 'thread' }),
    await outcomeOf(system, 'c', () => path.resolve('built/jobs/typed.js')),
    await outcomeOf(system, 'd', () => new URL('./jobs/double.js', import.meta.url)),
  ];
  await leaveDomain(system);
  return outcomes.join(' ');
}`;

/** The files, by their paths. */
export const sources: Readonly<Record<string, string>> = {
  'package.json': '{ "private": true, "type": "module" }',
  'scale.js': 'export const scale = (n) => 2 * n;',
  'jobs/double.js': "import { scale } from '../scale.js'; export default async (n) => scale(n);",
  'jobs/typed.ts': "import { scale } from '../scale'; export default async (n: number) => scale(n);",
  'shop.js': shop,
  'main.js': "import { report } from './shop.js'; report().then((text) => (console.log(text), process.exit()));",
  'pack.js': `
import webpack from 'webpack';
const externals = { externalsType: 'commonjs', externals: /^nact(-groups)?(\\/|$)/ };
const output = { path: import.meta.dirname + '/built/webpack', filename: 'main.cjs' };
webpack({ mode: 'production', entry: './main.js', target: 'node', output, ...externals }, (error, stats) => {
  if (error || stats.hasErrors()) throw error ?? new Error(stats.toString());
});`,
  'next.config.mjs': "export default { serverExternalPackages: ['nact', 'nact-groups'] };",
  'app/report/route.js': `
import { report } from '../../shop.js';
export const dynamic = 'force-dynamic';
export async function GET() { return new Response(await report()); }`,
};
