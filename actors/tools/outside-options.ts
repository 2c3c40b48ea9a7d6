/** The options of the commands that reach a domain without being a node of it. */
import { keySource } from '../host/keys.js';
import type { GroupsOptions } from '../index.js';
import { nodeOptions, type NodeFlags } from './node-flags.js';

/**
 * The options for these flags. Over TCP no node was told an address of this process. So, unless the user gives one, it
 * listens on all interfaces, to reach nodes on other machines. Without a key there are no such nodes.
 */
export function outsideOptions(flags: NodeFlags): GroupsOptions {
  const { transport, listen, keyFile, insecure = false } = flags;
  const isProtected = keyFile !== undefined || insecure || keySource(undefined, process.env) !== undefined;
  const isEverywhere = transport === 'tcp' && listen === undefined && isProtected;
  return nodeOptions(isEverywhere ? { ...flags, listen: '0.0.0.0:0' } : flags);
}
