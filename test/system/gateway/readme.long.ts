/** The README's server and page with twenty tabs and a hundred page visits, in each way. */
import test from 'ava';
import { whyNoWholeBrowser } from '../../actors/operations/inspector/browser.js';
import { whyNoOpenssl } from '../../harness/openssl.js';
import { browse, browseAlone, type Way, ways } from './readme.js';

const lack = whyNoWholeBrowser() ?? whyNoOpenssl();
if (lack) console.log(`the README is not tried in a browser: ${lack}`);
const inBrowser = lack ? test.serial.skip : test.serial;

for (const way of Object.keys(ways) as Way[]) {
  for (const opening of ['one by one', 'at once'] as const)
    inBrowser(`${way}: twenty tabs open ${opening}, and one visits a hundred pages`, (t) =>
      browse(t, way, opening, 100),
    );
  inBrowser(`${way}: the only tab visits a hundred pages`, (t) => browseAlone(t, way, 100));
}
