/** The client needs nothing of Node.js, and works in Bun, Deno and React. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { build } from 'esbuild';
import ts from 'typescript';
import { secondTier } from '../../../harness/tiers.js';
import { bun, deno } from '../../../system/portable/runtimes.js';
import { closeBrowser, openPage, until, whyNoBrowser } from '../../operations/inspector/browser.js';
import { startSite } from './site.js';

const root = fileURLToPath(new URL('../../../../../', import.meta.url));
const entry = path.join(root, 'dist/package/actors/web/client/index.js');
const forBrowsers = { bundle: true, write: false, platform: 'browser', format: 'esm', metafile: true } as const;

test.after.always(closeBrowser);

test('the client imports only itself', async (t) => {
  const { metafile } = await build({
    ...forBrowsers,
    entryPoints: [path.join(root, 'dist/actors/web/client/index.js')],
  });
  t.deepEqual(
    Object.keys(metafile.inputs).filter((file) => !file.includes('actors/web/client/')),
    [],
  );
});

secondTier("the client compiles with a browser's types alone", (t) => {
  const options = { strict: true, noEmit: true, types: [], lib: ['lib.es2023.d.ts', 'lib.dom.d.ts'] };
  const program = ts.createProgram([path.join(root, 'actors/web/client/index.ts')], {
    ...options,
    module: ts.ModuleKind.NodeNext,
    skipLibCheck: true,
  });
  t.deepEqual(
    ts.getPreEmitDiagnostics(program).map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n')),
    [],
  );
});

const runtimes = {
  node: [process.execPath],
  bun: [bun ?? ''],
  deno: [deno ?? '', 'run', '--no-config', '--allow-net=127.0.0.1', '--allow-read'],
};

for (const [name, [program = '', ...args]] of Object.entries(runtimes)) {
  if (!existsSync(program)) console.log(`the client is not tried in ${name}: it is not installed`);
  (existsSync(program) ? test : test.skip)(
    `in ${name} it calls and watches, and then lets its program end`,
    async (t) => {
      const [[{ url }], folder] = [await startSite(t), mkdtempSync(path.join(tmpdir(), 'nact-groups-client-'))];
      t.teardown(() => rmSync(folder, { recursive: true }));
      const file = path.join(folder, 'main.mjs');
      writeFileSync(
        file,
        `import { connect } from ${JSON.stringify(entry)};
      const list = connect(${JSON.stringify(url)}, { headers: { 'x-user': 'ann' } }).lists.of('k');
      const stop = list.watch((items) => (items.length === 0 ? list.add('tea') : (console.log(items[0].text), stop())));`,
      );
      const env = { HOME: folder, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1', PATH: process.env['PATH'] };
      t.is((await promisify(execFile)(program, [...args, file], { env })).stdout, 'tea\n');
    },
  );
}

const component = `
import { createElement, StrictMode, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { connect } from ${JSON.stringify(entry)};
const client = connect('/api', { headers: { 'x-user': 'ann' } });
function List() {
  const live = client.lists.of('k').watch();
  const [items, { state }] = [useSyncExternalStore(live.subscribe, live.get), useSyncExternalStore(client.status.subscribe, client.status.get)];
  return createElement('button', { onClick: () => client.lists.of('k').add('tea') }, state + ' ' + items?.length);
}
createRoot(document.body.appendChild(document.createElement('div'))).render(createElement(StrictMode, null, createElement(List)));`;

const noBrowser = whyNoBrowser();
if (noBrowser !== null) console.log(`the client is not tried in React: ${noBrowser}`);

(noBrowser === null ? test : test.skip)("React's useSyncExternalStore takes a subscription as it is", async (t) => {
  const [{ url, server, api }] = await startSite(t);
  const define = { 'process.env.NODE_ENV': '"production"' };
  const { outputFiles } = await build({ ...forBrowsers, define, stdin: { contents: component, resolveDir: root } });
  let streams = 0;
  server.removeAllListeners('request').on('request', (request, response) => {
    const isScript = request.url === '/main.js';
    streams += Number(request.url?.startsWith('/api/watch?v='));
    api(request, response, () => {
      response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html');
      response.end(isScript ? outputFiles[0]!.text : '<body><script type="module" src="/main.js"></script>');
    });
  });
  const page = await openPage(t, new URL('/', url).href);
  await until(page, "document.body.textContent === 'live 0'");
  await page.click('button');
  await until(page, "document.body.textContent === 'live 1'");
  t.is(streams, 1);
});

(noBrowser === null ? test : test.skip)("a page's first call goes on only with a cookie of its own user", async (t) => {
  const authenticate = ({ headers }: IncomingMessage) => ({
    id: /session=(\w+)/.exec(headers.cookie ?? '')?.[1] ?? 'guest',
  });
  const [{ url, server, api }] = await startSite(t, { authenticate });
  const { outputFiles } = await build({ ...forBrowsers, format: 'iife', globalName: 'client', entryPoints: [entry] });
  server.removeAllListeners('request').on('request', (request, response) => {
    api(request, response, () =>
      response.setHeader('content-type', 'text/html').end(`<script>${outputFiles[0]!.text}</script>`),
    );
  });
  const page = await openPage(t, new URL('/', url).href);
  // the browser reports each failed request
  page.removeAllListeners('console');
  for (const [next, outcome] of [
    ['bob.1', 'other-user'],
    ['ann.2', 1],
  ] as const) {
    const asked = page.waitForResponse(/watch\?user/);
    await page.route(
      /add\?key=k&v=2$/,
      async (route) => {
        await asked;
        await page.evaluate(`document.cookie = 'session=${next}'`);
        await route.abort();
      },
      { times: 1 },
    );
    await page.evaluate("document.cookie = 'session=ann.1'");
    t.is(await page.evaluate("client.connect('/api').lists.of('k').add('tea').catch((error) => error.code)"), outcome);
  }
});
