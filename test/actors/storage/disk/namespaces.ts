/** Tests that mount something, in a namespace that ends with their processes. */
import { spawnSync } from 'node:child_process';
import test, { type ExecutionContext } from 'ava';

const isPossible = spawnSync('unshare', ['--pid', '--fork', '--mount-proc', 'true']).status === 0;

/** Declares a test that needs namespaces, or says why it is left out. */
export function testWithNamespaces(title: string, body: (t: ExecutionContext) => Promise<void>): void {
  if (isPossible) test(title, body);
  else test.skip(`${title} (needs Linux, root and the command unshare)`, body);
}
