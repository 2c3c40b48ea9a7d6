/** Other systems that can be measured: what each needs, and which guarantees of this library's groups it lacks. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { root } from '../root.js';

/** The stacks of JGroups 2.12, the last line with `FLUSH`: FIFO or total order, without or with virtual synchrony. */
const stacks = ['jgroups-fifo', 'jgroups-fifo-flush', 'jgroups-total', 'jgroups-total-flush'] as const;
export type JGroupsName = (typeof stacks)[number];

/** Where Debian puts JGroups. */
export const jgroupsJar = '/usr/share/java/jgroups.jar';

/** True for a stack of JGroups. */
export function isJGroups(name: PeerName): name is JGroupsName {
  return name.startsWith('jgroups');
}

/** Names of these systems. */
export const peers = ['redis-pubsub', 'redis-streams', 'nats', 'zeromq', 'corosync', ...stacks] as const;
export type PeerName = (typeof peers)[number];

/** One system. */
export interface Peer {
  /** The commands it needs, with arguments that print a version, and the Debian packages that contain them. */
  readonly commands: readonly {
    readonly command: string;
    readonly args: readonly string[];
    readonly packages: string;
  }[];
  /** The npm package of its client for Node.js, with the major version; null if it is measured without one. */
  readonly client: { readonly name: string; readonly version: number } | null;
  /** The guarantees that it lacks. */
  readonly lacks: string;
}

const redis = { command: 'redis-server', args: ['--version'], packages: 'redis-server' };
const nats = { command: 'nats-server', args: ['--version'], packages: 'nats-server' };
const java = { commands: [{ command: 'javac', args: ['-version'], packages: 'default-jdk-headless' }], client: null };
const noFlush = 'survivors of a crash may have delivered different messages';
const noUniform = 'no uniform order; every side of a partition goes on';
const noViews = 'nobody knows who is there';

/** All systems. Commands are also searched in Debian's folders for system commands. */
export const catalogue: Readonly<Record<PeerName, Peer>> = {
  'redis-pubsub': {
    commands: [redis],
    client: { name: 'redis', version: 5 },
    lacks: `at most once: who is disconnected, or too slow for the server's buffer, misses messages; one order, but by one server, which all depend on; ${noViews}`,
  },
  'redis-streams': {
    commands: [redis],
    client: { name: 'redis', version: 5 },
    lacks: `one order, by one server, which all depend on, and which may forget what it has confirmed when it crashes or fails over; readers ask again for what they miss until it is trimmed; ${noViews}`,
  },
  nats: {
    commands: [nats],
    client: { name: '@nats-io/transport-node', version: 3 },
    lacks: `at most once: who is disconnected or slow misses messages; order per sender only; a server between all; ${noViews}`,
  },
  zeromq: {
    commands: [],
    client: { name: 'zeromq', version: 6 },
    lacks: `drops messages above the high-water mark and while a subscriber connects again; order per sender only; ${noViews}`,
  },
  corosync: {
    commands: [
      { command: 'corosync', args: ['-v'], packages: 'corosync' },
      { command: 'cc', args: ['--version'], packages: 'gcc libc6-dev libcpg-dev' },
      { command: 'ip', args: ['-V'], packages: 'iproute2' },
    ],
    client: null,
    lacks:
      'no state transfer, no uniform (safe) order, none but total order; a daemon on each host; no client for Node.js: measured with one in C',
  },
  'jgroups-fifo': { ...java, lacks: `order per sender only; ${noFlush}; ${noUniform}` },
  'jgroups-fifo-flush': { ...java, lacks: `order per sender only; ${noUniform}` },
  'jgroups-total': { ...java, lacks: `${noFlush}; ${noUniform}` },
  'jgroups-total-flush': { ...java, lacks: noUniform },
};

/** Debian's system commands are not in every user's path. */
export const systemPath = { ...process.env, PATH: `${process.env.PATH ?? ''}:/usr/sbin:/sbin` };

/** Commands that install what a system needs; empty if it can be measured. `modules` is the folder with its client. */
export function missing(name: PeerName, modules: string): string[] {
  const { commands, client } = catalogue[name];
  // the programs in C and Java are in the repository, but not in the installed package
  if (client === null && !existsSync(path.join(root, 'bench/peers/cpg.c')))
    return ['npm run bench -- peers, in a clone of the repository'];
  const packages = commands.flatMap(({ command, args, packages }) =>
    spawnSync(command, args, { env: systemPath }).error === undefined ? [] : [packages],
  );
  if (isJGroups(name) && !existsSync(jgroupsJar)) packages.push('libjgroups-java');
  return [
    ...(packages.length > 0 ? [`apt-get install --no-install-recommends ${packages.join(' ')}`] : []),
    ...(client !== null && findClient(modules, client.name) === undefined
      ? [`npm install --prefix ${modules} ${client.name}@${client.version}`]
      : []),
  ];
}

/** The file of a package that is installed in `modules` or else beside this file; undefined if it is in neither. */
export function findClient(modules: string, name: string): string | undefined {
  for (const from of [pathToFileURL(path.resolve(modules, 'any.js')).href, import.meta.url]) {
    for (const resolve of [resolveRequire, resolveImport]) {
      try {
        const file = resolve(name, from);
        if (existsSync(file)) return file;
      } catch {
        // not there
      }
    }
  }
  return undefined;
}

const resolveRequire = (name: string, from: string): string => createRequire(from).resolve(name);

/** For a package that exports nothing to `require`. `import.meta.resolve` takes another parent only from a hook. */
function resolveImport(name: string, from: string): string {
  const hooks = registerHooks({
    resolve: (specifier, context, next) => next(specifier, { ...context, parentURL: from }),
  });
  try {
    return fileURLToPath(import.meta.resolve(name));
  } finally {
    hooks.deregister();
  }
}
