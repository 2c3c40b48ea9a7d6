/**
 * Two copies of nact, or of this library, in one process. The copies are real and lie in folders of their own. The
 * error says what is wrong and what to do.
 */
// @alone because it loads both the bundle and the compiler's output
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type * as nact from 'nact';
import * as library from '../../../actors/index.js';
import { hosts } from '../../../actors/groups/host/registry.js';
import { memoryHub } from '../../../actors/index.js';
import { rememberingLogger, system } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';

const compiled = fileURLToPath(new URL('../../../', import.meta.url));

/** An empty folder from which packages are found as from here. */
function folder(t: ExecutionContext): string {
  const made = mkdtempSync(path.join(compiled, 'copy-'));
  t.teardown(() => rmSync(made, { recursive: true }));
  return made;
}

test("a system of another copy of nact does not start, and the error names the library's copy", (t) => {
  const require = createRequire(import.meta.url);
  const own = require.resolve('nact');
  const copy = path.join(folder(t), 'nact');
  cpSync(path.resolve(own, '../..'), copy, { recursive: true });
  const { start } = require(copy) as typeof nact;
  const { logger } = rememberingLogger();
  const begin = () => start({ name: 'foreign' }, library.groups({ domain: 'd', logger }));
  const { message = '' } = t.throws(begin) ?? {};
  t.regex(message, /two copies of nact: .*'foreign'.*--install-links/);
  t.true(message.includes(own), message);
  t.false(hosts.has('foreign'));
});

secondTier('the error for a system of another copy of the library says that there are two copies', async (t) => {
  const other = (await import(pathToFileURL(path.join(compiled, 'package/actors/index.js')).href)) as typeof library;
  const node = system(t, memoryHub(), 'a');
  const member = library.spawnReplicated(node, (sum: number, n: number) => sum + n, 'g', { initialState: 0 });
  const both = /two copies of nact-groups: .*--install-links/;
  t.throws(() => other.domain(node), { message: both });
  t.throws(() => other.spawnMember(node, () => 0, 'h'), { message: both });
  t.throws(() => other.views(member), { message: both });
  await library.leaveDomain(node);
  // to its own copy it is just gone
  t.notThrows(() => library.domain(node));
});
