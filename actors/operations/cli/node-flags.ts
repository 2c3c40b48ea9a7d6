/** Flags of the commands that open a transport to a domain, and the options of `groups` that follow from them. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { votersMax } from '../../../lib/limits.js';
import { defaults } from '../../../lib/state/options.js';
import { usableInterfaces } from '../../../transport/addresses.js';
import { keySource } from '../../groups/host/options/keys.js';
import type { GroupsOptions } from '../../groups/api/index.js';
import { endpoint, wholeNumber } from './arguments.js';
import { transportOf, type TransportFlags } from './transport-flags.js';

/** Options of `groups` that have a flag of the same name. */
type Passed = 'domain' | 'name' | 'insecure' | 'rekey' | 'quorum' | 'metadata';

/** Values of the flags, under commander's names. */
export interface NodeFlags extends TransportFlags, Pick<GroupsOptions, Passed> {
  readonly keyFile?: string;
  readonly json?: boolean;
}

const list = (text: string): string[] => text.split(',');
/** The flags of UDP multicast choose that transport, unless `--transport` is given. */
const overUdp = { transport: 'udp' };

/** Adds the flags of all commands that reach a domain. */
export function addNodeFlags(
  command: Command,
  nameHelp = 'name of this node (default: host name and process id)',
): Command {
  command
    .option('--name <NAME>', nameHelp)
    .addOption(
      new Option(
        '--transport <KIND>',
        'how nodes reach each other: within this machine, by UDP multicast, by TCP, or by NATS',
      )
        .choices(['local', 'udp', 'tcp', 'nats'])
        .default('local'),
    )
    .option(
      '--key-file <FILE>',
      'keys of the domain, one a line; nodes encrypt with the first (default: NACT_GROUPS_KEY_FILE)',
    )
    .option('--insecure', 'use UDP, TCP or NATS without a key: trust everybody on this machine and on the network')
    .addOption(
      new Option('--interface <IP>', 'udp: address or name of the network interface (default: loopback)').implies(
        overUdp,
      ),
    )
    .addOption(
      new Option('--multicast <ADDR:PORT>', "udp: multicast address (default: derived from the domain's name)")
        .argParser(endpoint)
        .implies(overUdp),
    )
    .option(
      '--listen <HOST:PORT>',
      'tcp: address to listen on (default: a free port of 127.0.0.1; with a key, a command that joins no domain listens on all interfaces)',
    )
    .option(
      '--advertise <HOST:PORT>',
      'tcp: address at which other nodes reach this one (default: the address of --listen)',
    )
    .option('--seeds <HOST:PORT,...>', 'tcp: addresses of nodes that may be running', list)
    .option('--dns <NAME[:PORT]>', 'tcp: name whose DNS records list the nodes: A and AAAA with a port, SRV without')
    .option('--seeds-file <FILE>', 'tcp: file with one HOST:PORT a line; it is read again when it changes');
  return addNatsFlags(command);
}

/** Adds the flags of `--transport nats`. */
export function addNatsFlags(command: Command): Command {
  return command
    .option('--servers <URL,...>', 'nats: servers; NATS_USER and NATS_PASSWORD, or NATS_TOKEN, log in there', list)
    .option('--subject <PREFIX>', 'nats: how all subjects begin (default: nact-groups)')
    .option('--creds-file <FILE>', "nats: file with a user's JWT and seed")
    .option('--tls-ca <FILE>', 'nats: demand TLS, and trust these authorities')
    .option('--tls-cert <FILE>', 'nats: certificate of this node')
    .option('--tls-key <FILE>', 'nats: private key of that certificate');
}

/** Adds the flags of `member` about the domain's rules and this node's weight. */
export function addMemberFlags(command: Command): Command {
  return command
    .option(
      '--rekey',
      'change the group key whenever a node goes, so that it can read nothing new; set it at all nodes or at none',
    )
    .option(
      '--voters <N>',
      'number of processes that vote, for several machines: a majority of it goes on, and a minority never does',
      wholeNumber(1, votersMax),
    )
    .addOption(
      new Option(
        '--quorum <RULE>',
        'when the remaining nodes may go on (default: verified-deaths on one machine without --voters, else majority)',
      ).choices(['majority', 'verified-deaths']),
    )
    .option(
      '--weight <N>',
      'weight of this node in a quorum; with --voters, 0 means no vote',
      wholeNumber(0, 1_000_000),
      1,
    )
    .option(
      '--heartbeat <MS>',
      'time between signs of life; raise it if many processes share few cores',
      wholeNumber(1, 360_000),
      defaults.heartbeat,
    )
    .option(
      '--timeout <MS>',
      `silence after which a node is suspected, at least two heartbeats (default: ten heartbeats, at least ${defaults.timeout})`,
      wholeNumber(1, 3_600_000),
    );
}

/** Reads the value of `--directory`. A shell turns a variable that is not set into an empty one. */
export function directoryPath(text: string): string {
  if (text === '') throw new InvalidArgumentError('Give the path of a directory, such as ./data.');
  return text;
}

/** The options for `groups`. */
export function nodeOptions(flags: NodeFlags): GroupsOptions {
  const { domain, name, keyFile, insecure = false, rekey = false, quorum, metadata } = flags;
  const key = keyFile === undefined ? undefined : { file: keyFile };
  return { domain, name, transport: transportOf(flags), key, insecure, rekey, quorum, metadata };
}

/**
 * The options of a command that reaches a domain without joining it. Over TCP no node knows an address of this process.
 * So by default it listens on all interfaces, to reach nodes on other machines. Without a key or a network there are none.
 */
export function outsideOptions(flags: NodeFlags): GroupsOptions {
  const { transport, listen, keyFile, insecure = false } = flags;
  const isProtected = keyFile !== undefined || insecure || keySource(undefined, process.env) !== undefined;
  const hasNetwork = (): boolean => usableInterfaces().some(({ loopback }) => !loopback);
  const isEverywhere = transport === 'tcp' && listen === undefined && isProtected && hasNetwork();
  return nodeOptions(isEverywhere ? { ...flags, listen: '0.0.0.0:0' } : flags);
}
