/**
 * The entry of the benchmarks: chooses the command and passes on the rest of the command line.
 *
 * Exit status: 0 if all figures could be measured, 1 if a measurement failed, 2 if the command line is wrong.
 */
import { commandLine, UsageError } from './options.js';

/** The module of a command. */
interface Module {
  /** Runs the command with its arguments. Resolves with the exit status. Rejects with {@link UsageError}. */
  run(args: readonly string[]): Promise<number>;
}

interface Entry {
  readonly what: string;
  /** Loads the module on demand. */
  readonly load: () => Promise<Module>;
}

/** The commands, in the order of the help. */
const commands: Readonly<Record<string, Entry>> = {
  rates: { what: 'multicasts a second, next to raw UDP multicast', load: () => import('./rates.js') },
  bars: { what: 'check the library against its targets', load: () => import('./bars/command.js') },
  latency: {
    what: 'time from sending until the last member has processed a message',
    load: () => import('./latency/command.js'),
  },
  peers: { what: 'multicasts a second of other systems', load: () => import('./peers/command.js') },
  tools: { what: 'maps, topics, locks and jobs, next to Redis', load: () => import('./tools/command.js') },
  calls: {
    what: 'one request, write, read or lock at a time, next to Redis',
    load: () => import('./calls/command.js'),
  },
  composing: { what: 'a chain of replicated actors, and pending timers', load: () => import('./composing/command.js') },
  comparing: { what: 'the cost of noticing replicas that differ', load: () => import('./comparing/command.js') },
  shards: {
    what: 'keyed actors: calls next to Redis, Restate and workerd; memory and moves',
    load: () => import('./shards/command.js'),
  },
  objects: {
    what: 'objects: calls next to keyed actors and Restate; hot keys, memory and a crash',
    load: () => import('./objects/command.js'),
  },
  gateway: {
    what: 'gateways: calls next to node:http, watchers next to Socket.IO, and a crash',
    load: () => import('./gateway/command.js'),
  },
  app: {
    what: 'objects with the default options: calls next to PostgreSQL, many types, busy methods',
    load: () => import('./app/command.js'),
  },
  release: { what: 'floods and single calls, next to the last release', load: () => import('./release/command.js') },
  durable: {
    what: 'writes a second that are confirmed on disk, and recovery',
    load: () => import('./durable/command.js'),
  },
  changes: { what: 'time for a view to change', load: () => import('./changes/command.js') },
  far: { what: 'a group across sites that are far apart', load: () => import('./far/command.js') },
  scale: { what: 'thousands of groups, and a hundred members', load: () => import('./scale/command.js') },
  idle: { what: 'cost of nodes while nothing is sent', load: () => import('./idle/command.js') },
};

/** The command if none is named. */
const defaultCommand = 'rates';

function help(): string {
  const width = Math.max(...Object.keys(commands).map((name) => name.length));
  const lines = Object.entries(commands).map(([name, { what }]) => `  ${name.padEnd(width)}  ${what}`);
  return [
    commandLine('[command]', '[options]'),
    '',
    ...lines,
    '',
    `The default command is ${defaultCommand}. COMMAND --help lists the options of a command, help all those of every command.`,
  ].join('\n');
}

async function main(args: readonly string[]): Promise<number> {
  const [first = '', ...rest] = args;
  if (first === '--help' || first === 'help') {
    console.log(help());
    if (rest[0] === 'all') for (const { load } of Object.values(commands)) await (await load()).run(['--help']);
    return 0;
  }
  const isNamed = first !== '' && !first.startsWith('-');
  const name = isNamed ? first : defaultCommand;
  const entry = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (!entry) throw new UsageError(`unknown benchmark '${first}': give any of ${Object.keys(commands).join(', ')}`);
  const command = await entry.load();
  return command.run(isNamed ? rest : args);
}

// end with the parent process, if there is one
process.once('disconnect', () => process.exit(1));
process.channel?.unref();
// and in silence once the reader of the output has gone, as `head` does
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(1);
});
try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
