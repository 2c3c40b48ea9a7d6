/**
 * Keeps a directory readable for release 0.3.0 during an upgrade: no log shares its syncs (rule P14). The last node of
 * that release may only be restarting, so this lasts for a while after it has gone. An empty file, the *mark*, passes
 * the wait on to the next process. That begins it anew, and so trusts no clock.
 */
import { join } from 'node:path';
import type { Config } from '../../lib/membership/configuration.js';
import { isFormerNode } from '../../lib/wire/capabilities.js';
import { ifPossible } from '../disk/failures.js';
import { withFile } from '../disk/file-system.js';
import type { Host } from '../host/host.js';
import type { Timer } from '../host/runtime/runtime.js';

const waitMillis = 600_000;
const markName = '.nact-groups.mixed';

/** True if the configuration has a node of 0.3.0. Then it makes the mark, unless that exists or the disk fails. */
export function markIfMixed({ runtime: { files } }: Host, directory: string, config: Config | null): boolean {
  if (!config?.nodes.some(isFormerNode)) return false;
  ifPossible(() => {
    withFile(files, join(directory, markName), 'create', (file) => file.syncNow());
    files.syncDirectoryNow(directory);
  });
  return true;
}

/** Follows the domain. The result tells whether logs may share their syncs. */
export function watchUpgrade(host: Host, directory: string): () => boolean {
  const { runtime } = host;
  const mark = join(directory, markName);
  let isWaiting: boolean | undefined;
  let timer: Timer | undefined;
  const end = (): void => {
    isWaiting = false;
    ifPossible(() => runtime.files.remove(mark));
  };
  const next = (config: Config | undefined): void => {
    if (!config) return;
    isWaiting ??= ifPossible(() => runtime.files.exists(mark));
    if (markIfMixed(host, directory, config)) {
      runtime.cancel(timer);
      [isWaiting, timer] = [true, undefined];
    } else if (isWaiting) timer ??= runtime.after(waitMillis, end, 'background');
  };
  host.domain.subscribe({ next, complete: () => runtime.cancel(timer) });
  return () => isWaiting === false;
}
