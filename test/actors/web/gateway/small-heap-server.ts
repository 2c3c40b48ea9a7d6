/** A process with default limits that takes many calls, and prints a `Report`. Its arguments are a load and a number of calls. */
import { once } from 'node:events';
import { createServer, request, type RequestOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import { start } from 'nact';
import { connect } from '../../../../actors/web/client/index.js';
import { Serials } from '../../../../actors/web/client/serials.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { groups, memory, memoryHub } from '../../../../actors/index.js';
import { callAs, CallFailed, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import type { Load, Report } from './small-heap.js';

/** As much of `fetch` as a call needs. That of Node.js takes more time than the client and the server together. */
function lightFetch(url: string, { method, headers, body }: RequestOptions & { body: string }): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, headers }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.on('error', reject).on('end', () =>
        resolve({
          url,
          status: response.statusCode,
          ok: response.statusCode === 200,
          headers: { get: (name: string) => response.headers[name] },
          text: () => text,
          json: (): unknown => JSON.parse(text),
        }),
      );
    });
    sent.on('error', reject).end(body);
  });
}

const load = process.argv[2] as Load;
if (load === 'likes') globalThis.fetch = lightFetch as never;
const calls = Number(process.argv[3]);
const system = start(groups({ domain: 'small-heap', transport: memory(memoryHub()) }));
const post = defineObject({
  state: () => 0,
  methods: { like: (ctx) => ++ctx.state, render: (ctx) => String(++ctx.state).padEnd(20_000, '€') },
});
const posts = spawnObjects(system, post, 'posts');
const kinds = Array.from('abcdefgh', (name) => spawnObjects(system, post, name, { shards: 1 }));
const methods = { like: { input: [] }, render: { input: [] } } as const;
const api = gateway(system, { authenticate: 'public', expose: { posts: expose(posts, { methods }) } });
const server = createServer(api).listen(0, '127.0.0.1');
await Promise.all([once(server, 'listening'), ...[posts, ...kinds].map((each) => each.ready())]);
const page = connect<typeof api>(`http://127.0.0.1:${(server.address() as AddressInfo).port}/api`);

const as = (n: number, users: number, key: string) =>
  callAs(kinds[n % kinds.length]!.of('k'), { user: { id: `user ${n % users}` }, idempotencyKey: key, serial: key });
const loads: Record<Load, (n: number) => Promise<unknown>> = {
  likes: () => page.posts.of('k').like(),
  pages: () => page.posts.of('k').render(),
  'large results': (n) => as(n, 101, String(n)).render(),
  'small results': (n) => as(n, 101, String(n)).like(),
  visitors: (n) => as(n, Infinity, new Serials().open().text).like(),
};

function usedMegabytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

const before = usedMegabytes();
const since = performance.now();
let begun = 0;
let refused = 0;

async function keepCalling(): Promise<void> {
  while (begun < calls) {
    await loads[load](begun++).catch((error: unknown) => {
      if (!(error instanceof CallFailed) || error.code !== 'busy') throw error;
      refused += 1;
    });
  }
}

await Promise.all(Array.from({ length: 32 }, keepCalling));
const seconds = (performance.now() - since) / 1000;
const counts = await Promise.all([posts, ...kinds].map((each) => each.of('k').like()));
const counted = counts.reduce((sum, count) => sum + count - 1, 0);
console.log(JSON.stringify({ counted, refused, seconds, megabytes: usedMegabytes() - before } satisfies Report));
process.exit();
