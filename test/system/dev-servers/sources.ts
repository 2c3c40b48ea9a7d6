/** The files of a project that both Next.js and Vite serve. */

/** The module that is edited, with the manual's recipe. Each visit adds `step` to two durable sums. */
export const shop = (step: number): string => `
import { start } from 'nact';
import { ask, groups, spawnReplicated } from 'nact-groups';
import { spawnSharded } from 'nact-groups/sharding';
import { jobs } from 'nact-groups/toolkit';

const system = (globalThis.system ??= start(groups({ domain: 'shop', directory: process.env.DATA, reload: true })));
const add = (sum, n, ctx) => (ctx.reply(sum + n * ${step}), sum + n * ${step});
const total = spawnReplicated(system, add, 'total', { initialState: 0 });
const carts = spawnSharded(system, add, 'carts', { initialState: 0 });
const mails = jobs(system, 'mails', async () => ${step});

export async function visit(n) {
  const sums = [];
  for (const ref of [total, carts.of('ann')]) sums.push((await ask(ref, n, { replies: 'one', timeout: 30000 }))[0].value);
  const done = await Promise.all(Array.from({ length: 10 }, (_, i) => mails.add(i).done));
  return 'module ${step}, sums ' + sums.join(' ') + ', jobs ' + [...new Set(done)].join(' ') + '.';
}
`;

/** The other files. `/add` adds, and `/look` does not. Next.js loads the module once for each of the two. */
export const sources: Readonly<Record<string, string>> = {
  'package.json': '{ "private": true, "type": "module" }',
  'next.config.mjs': "export default { serverExternalPackages: ['nact', 'nact-groups'] };",
  'app/layout.js': 'export default function Layout({ children }) { return <html><body>{children}</body></html>; }',
  'app/look/page.js': `
import { visit } from '../../shop.js';
export const dynamic = 'force-dynamic';
export default async function Page() { return <p>{await visit(0)}</p>; }`,
  'app/add/route.js': `
import { visit } from '../../shop.js';
export async function GET() { return new Response(await visit(1)); }`,
  'vite.config.js': `
function configureServer(server) {
  server.middlewares.use(({ url }, response, next) =>
    server.ssrLoadModule('/shop.js').then(async ({ visit }) => response.end(await visit(url === '/add' ? 1 : 0))).catch(next));
}
export default { plugins: [{ name: 'shop', configureServer }] };`,
};
