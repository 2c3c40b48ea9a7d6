/** A command with a key works on a machine that has no network, such as a laptop in a train. */
// @alone because it awaits at its top level
import { randomBytes } from 'node:crypto';
import test from 'ava';
import { run } from '../../../harness/commands.js';
import { root } from '../../../harness/stage.js';

const hasNamespaces = (await run('sh', ['-c', 'unshare --net ip link set lo up'])).code === 0;
if (!hasNamespaces) console.log('a machine without a network is not tried: it needs root on Linux, and iproute2');

(hasNamespaces ? test : test.skip)('with only loopback, a command looks for its seeds', async (t) => {
  const command = `tools --domain shop --transport tcp --seeds 127.0.0.1:7001 --wait 1`;
  const line = `ip link set lo up; NACT_GROUPS_KEY=${randomBytes(32).toString('hex')} exec "$0" "$1" ${command}`;
  const { stderr } = await run('unshare', [
    '--net',
    'sh',
    '-c',
    line,
    process.execPath,
    `${root}/dist/package/actors/operations/cli/cli.js`,
  ]);
  t.regex(stderr, /^error: no node/m);
});
