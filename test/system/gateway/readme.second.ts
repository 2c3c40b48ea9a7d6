/** The README's server and page in a browser with its own defaults. readme.long.ts has all combinations. */
import test from 'ava';
import { whyNoWholeBrowser } from '../../actors/operations/inspector/browser.js';
import { whyNoOpenssl } from '../../harness/openssl.js';
import { browse, browseAlone } from './readme.js';

const lack = whyNoWholeBrowser() ?? whyNoOpenssl();
if (lack) console.log(`the README is not tried in a browser: ${lack}`);
const inBrowser = lack ? test.serial.skip : test.serial;

inBrowser('twenty tabs that open at once work over HTTP/1.1, outside a secure context', (t) =>
  browse(t, 'HTTP/1.1 outside a secure context', 'at once', 10),
);

inBrowser('twenty tabs that open one by one work over HTTP/2', (t) => browse(t, 'HTTP/2', 'one by one', 10));

inBrowser('a hundred page visits with Back leave one connection', (t) => browseAlone(t, 'HTTP/1.1', 100));
