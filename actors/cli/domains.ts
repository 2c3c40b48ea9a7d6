/** `nact-groups domains`: lists the domains that have nodes on this machine. */
import { readPidFiles } from '../node/pid-files.js';
import { printTable } from './operating.js';

/** Prints a row for each domain. */
export async function listDomains(flags: { readonly json?: boolean }): Promise<void> {
  const pidFiles = (await readPidFiles()).sort((one, other) => (one.name < other.name ? -1 : 1));
  const rows = [...new Set(pidFiles.map(({ domain }) => domain))].sort().map((domain) => ({
    domain,
    nodes: pidFiles.flatMap(({ domain: own, name, pid, address, transport, hasKey, directory }) =>
      own === domain ? { name, pid, address, transport, hasKey, directory } : [],
    ),
  }));
  const ifEmpty = 'No node runs on this machine, unless it has another temporary directory.';
  await printTable(flags, rows, ifEmpty, ({ domain, nodes }) => ({
    domain,
    'nodes here': nodes.map(({ name, pid }) => `${name} (pid ${pid})`).join(', '),
    key: nodes.some(({ hasKey }) => hasKey) ? 'yes' : 'no',
    directory: [...new Set(nodes.flatMap(({ directory }) => directory ?? []))].join(', '),
    transport: nodes[0]?.transport.split(', ').slice(0, 2).join(', ') ?? '',
  }));
}
