/** Inspectors in the workers of a cluster. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { freePort } from '../../../harness/ports.js';

test('each has a port of its own, and one gets the port that all were given', async (t) => {
  const port = String(await freePort());
  const program = fileURLToPath(new URL('workers.js', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [program, port]);
  const ports = new Set((JSON.parse(stdout) as string[]).map((url) => new URL(url).port));
  t.is(ports.size, 4);
  t.true(ports.has(port));
});
