/** The page works as it is shipped. The other tests here serve the compiler's output. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { cli, stageOf } from '../../../harness/stage.js';
import { goodTrace } from '../checker/good.js';
import { closeBrowser, openPage, whyNoBrowser } from './browser.js';

const why = whyNoBrowser();
if (why !== null) console.log(`the bundled page is not tried: ${why}`);
test.after.always(closeBrowser);

(why === null ? test : test.skip)("the package's command serves a page that draws a trace", async (t) => {
  const file = path.join(stageOf(t).folder, 'good.jsonl');
  const lines = goodTrace().map((record) => `${JSON.stringify(record)}\n`);
  writeFileSync(file, lines.join(''));
  const child = spawn(process.execPath, [cli, 'watch', '--web', file], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.teardown(() => child.kill('SIGKILL'));
  const [url] = (await once(child.stdout, 'data')) as [Buffer];
  const page = await openPage(t, String(url).trim());
  await page.waitForSelector('#diagram .multicast', { state: 'attached' });
  t.regex(await page.innerText('#domain'), /good\.jsonl/);
});
