/** `nact-groups domains`: lists the domains that have nodes on this machine. */
import { readPidFiles } from '../node/pid-files.js';
import { printTable } from './operating.js';

/** Prints a row for each domain. */
export async function listDomains(flags: { readonly json?: boolean }): Promise<void> {
  const pidFiles = (await readPidFiles()).sort((one, other) => (one.name < other.name ? -1 : 1));
  const rows = [...new Set(pidFiles.map(({ domain }) => domain))].sort().map((domain) => ({
    domain,
    nodes: pidFiles
      .filter((pidFile) => pidFile.domain === domain)
      .map(({ name, pid, address, transport, hasKey, directory }) => ({
        name,
        pid,
        address,
        transport,
        hasKey,
        directory,
      })),
  }));
  await printTable(
    flags,
    rows,
    {
      domain: ({ domain }) => domain,
      'nodes here': ({ nodes }) => nodes.map(({ name, pid }) => `${name} (pid ${pid})`).join(', '),
      key: ({ nodes }) => (nodes.some(({ hasKey }) => hasKey) ? 'yes' : 'no'),
      directory: ({ nodes }) => [...new Set(nodes.flatMap(({ directory }) => directory ?? []))].join(', '),
      transport: ({ nodes }) => nodes[0]?.transport.split(', ').slice(0, 2).join(', ') ?? '',
    },
    'No node runs on this machine, unless it has another temporary directory.',
  );
}
