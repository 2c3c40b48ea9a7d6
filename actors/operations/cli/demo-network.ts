/**
 * How the processes of the demo reach each other. The domain's name is on disk and stays the same, so the multicast
 * address or the subject keeps demos apart that run at the same time.
 */
import { randomBytes } from 'node:crypto';
import { domainMulticast } from '../../../transport/addresses.js';
import { keyBytes } from '../../../transport/keyring.js';
import { subjectDefault } from '../../../transport/nats/nats-options.js';
import type { GroupsOptions } from '../../groups/api/index.js';
import { transportOf, type TransportFlags } from './transport-flags.js';

/** Holds the network as JSON. Unlike an argument, a variable is hidden from other users. */
const variable = 'NACT_GROUPS_DEMO_NETWORK';

/** The environment for the processes of one run. Each run gets a key of its own. */
export function demoEnvironment(flags: TransportFlags): NodeJS.ProcessEnv {
  const run = `demo-${randomBytes(6).toString('hex')}`;
  const nats = { subject: `${flags.subject ?? subjectDefault}.${run}` };
  const udp = { multicast: domainMulticast(`demo-${process.pid}`) };
  const key = randomBytes(keyBytes).toString('base64');
  const network = { ...flags, key, ...(flags.transport === 'nats' ? nats : udp) };
  return { ...process.env, [variable]: JSON.stringify(network) };
}

/** The options of a process that has such an environment. */
export function demoNetwork(): Pick<GroupsOptions, 'transport' | 'key'> {
  const { key, ...flags } = JSON.parse(process.env[variable] ?? '') as TransportFlags & { readonly key?: string };
  return { transport: transportOf(flags), key };
}
