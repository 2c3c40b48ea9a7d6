/** A command that finds no node says what its transport has found wrong. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { runCli } from '../../../harness/commands.js';

test('the error names a seeds file without an address', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'seeds');
  writeFileSync(file, '# none yet\n\n');
  const flags = ['--domain', 'shop', '--transport', 'tcp', '--insecure', '--seeds-file', file, '--wait', '1'];
  const { stderr } = await runCli('failed', 'list', 'orders', ...flags);
  t.regex(stderr, /^error: no node .*seeds: it has no address/m);
});
