#!/usr/bin/env node
/**
 * The command line: `nact-groups COMMAND`. Exit status: 0 for success, 1 if the command failed, 2 if its arguments are
 * wrong, 3 if an operator's change may or may not have been made.
 *
 * Commands that run a node load its code themselves: loading takes longer than all the work of the other commands.
 */
import { createRequire } from 'node:module';
import { Argument, Command, CommanderError, Option } from 'commander';
import { spellMarks } from '../../../lib/direction-marks.js';
import { checkArguments, metadataOption, propertiesIn, wholeNumber } from './arguments.js';
import { addBenchmarks, runBench } from './bench.js';
import { runCheck } from './check.js';
import { completionScript, shells } from './completion.js';
import type { DemoCommand } from './demo.js';
import type { DiskOptions } from './disk.js';
import type { ForceCommand } from './force.js';
import { addKeyCommands } from './keys.js';
import type { MemberCommand } from './member-session.js';
import { addMemberFlags, addNatsFlags, addNodeFlags, directoryPath } from './node-flags.js';
import { errorText } from './output.js';
import type { WatchCommand } from './watch.js';

const misunderstood = 2;
const failed = 1;
const { version } = createRequire(import.meta.url)('nact-groups/package.json') as { version: string };

async function program(): Promise<Command> {
  const cli = new Command('nact-groups')
    .description('Virtually synchronous process groups for nact.')
    .version(version)
    .showHelpAfterError('(--help lists commands and options)');
  addDemo(cli);
  addMember(cli);
  addWatch(cli);
  addForce(cli);
  const isKnown = cli.commands.some((command) => command.name() === process.argv[2]);
  if (!isKnown) (await import('./operator-commands.js')).addOperatorCommands(cli);
  const bench = addBench(cli);
  addKeyCommands(cli);
  addCheck(cli);
  addDisk(cli);
  addCompletion(cli, bench);
  for (const command of [cli, ...cli.commands, ...cli.commands.flatMap(({ commands }) => commands)]) {
    // commander then throws errors instead of ending the process
    command.exitOverride();
    command.allowExcessArguments();
  }
  cli.hook('preAction', (_, command) => checkArguments(command));
  return cli;
}

function addDemo(cli: Command): void {
  const demo = cli
    .command('demo')
    .description(
      'replicate a stream of events over several processes, kill one, add one, restart all, and compare the results',
    )
    .option('--nodes <N>', 'number of processes at the start', wholeNumber(3, 16), 4)
    .option(
      '--input <FILE.jsonl>',
      'events to replicate, one JSON value a line (default: the flights of vega-datasets, or made-up ones if it is not installed)',
    )
    .option(
      '--events <N>',
      'number of events; the input is repeated as needed (default: 200000, or each event of --input once)',
      wholeNumber(30, 10_000_000),
    )
    .option(
      '--directory <DIR>',
      'keep the board here, where the next run finds it (default: a temporary directory)',
      directoryPath,
    )
    .addOption(
      new Option('--transport <KIND>', 'how the processes reach each other').choices(['udp', 'nats']).default('udp'),
    );
  addNatsFlags(demo)
    .option('--json', 'print one JSON object a line')
    .action(async (options: DemoCommand) => {
      if (!(await (await import('./demo.js')).runDemo(options))) process.exitCode = failed;
    });
}

const memberHelp = `
Commands on standard input, one a line:
  send N [--size B] [--order fifo|causal|total|barrier] [--uniform] [--rate R [--batch K]]
                                multicast N messages of B bytes, R a second, K at a time
  say TEXT                      multicast a text
  ask all|majority|one|N TEXT   ask so many members; each replies with its name and the text
  set KEY VALUE                 set a key of the group's map
  get KEY                       print the value of a key
  digest                        print a digest of the map and of all messages in total order
  leave                         leave the group
  join                          join the group again
  force NAME...                 go on with these nodes alone; read docs/reference/guarantees.md first
  slow MS                       take this long for each delivery
  burn MS                       block the event loop for this long
  stop                          stop all running sends
  stat                          print counters
  exit                          wait up to 10 s for earlier commands, leave the domain and end

With --directory, all messages go in total order, and send, say and set are done when all members have them on disk.
A line 'waiting' names the nodes for which a restart waits, and what force would give up.`;

function addMember(cli: Command): void {
  const member = cli
    .command('member')
    .description('run one member of a group, which takes commands from standard input')
    .option('--domain <NAME>', 'domain to join (required)')
    .option('--group <NAME>', 'group to join (required)');
  addMemberFlags(addNodeFlags(member))
    .option(
      '--directory <DIR>',
      'keep the state on disk here, so that it outlives all processes; set it at all members or at none',
      directoryPath,
    )
    .option(
      '--behind-max <MS>',
      'rejoin the group with a fresh state once more than 16 MiB of deliveries (limits.backlogBytesMax) ' +
        'or a write to its disk have waited for this long; if all members are slow, one of them stays',
      wholeNumber(10, 3_600_000),
    )
    .option(
      '--trace <FILE>',
      'write the protocol trace; after an exclusion it continues in another file: a.jsonl, a.2.jsonl, ...',
    )
    .option('--json', 'print one JSON object a line')
    .addHelpText('after', memberHelp)
    .action(async (options: MemberCommand) => (await import('./member.js')).runMember(options));
}

const watchHelp = `
The command is not a node of the domain and does not count in a quorum. It hears what the nodes send, and asks each node for its
view, so it also works in a domain without a quorum. End it with q, control-C or SIGTERM.
Without a terminal it prints one line for each change. The page of --web is served to this machine only, unless --host says otherwise.
The page shows data, metadata and summaries only with a token. The command prints a second address with a random one to standard
error, unless NACT_GROUPS_INSPECTOR_TOKEN sets the token.`;

function addWatch(cli: Command): void {
  const watch = cli
    .command('watch')
    .description('show the nodes, groups, views and rates of a domain, in the terminal or in the browser')
    .argument('[trace...]', 'with --web: trace files to show instead of a domain')
    .option('--domain <NAME>', 'domain to watch')
    .option('--shard <GROUP>', 'also show this one shard of sharded actors, such as carts+7of64')
    .option('--web', 'serve a page for the browser and print its address')
    .option('--port <N>', 'web: port to listen on; 0 takes a free one', wholeNumber(0, 65_535), 0)
    .option('--host <ADDR>', 'web: address to listen on; data, metadata and summaries need the token', '127.0.0.1')
    .option('--show-objects', 'web: let whoever has the token read objects and keyed actors')
    .option('--allow-changes', 'web: let whoever has the token change keys and jobs, and release locks')
    .addOption(metadataOption());
  addNodeFlags(watch)
    .option('--json', 'print one JSON object for each change')
    .addHelpText('after', watchHelp)
    .action(async (traces: string[], options: WatchCommand) => (await import('./watch.js')).runWatch(traces, options));
}

const forceHelp = `
Use it when nodes or disks are lost for good, and the others wait for them. The command shows who goes on and what is given up,
and asks before it acts. Be certain that the missing nodes do not run: otherwise there are two domains, and one loses its state.
It refuses while the domain has a quorum, unless it waits for more nodes, or a group waits for a state.

Exit status: 0 if the domain goes on (with --dry-run: if there is something to force), 1 if not, 2 for wrong arguments.`;

function addForce(cli: Command): void {
  const force = cli
    .command('force')
    .description('let a domain go on without the nodes or disks that it waits for; shows first what is given up')
    .argument('[node...]', 'names of the nodes that are to go on; the command refuses if it finds others')
    .option('--domain <NAME>', 'domain to force on (required)')
    .addOption(new Option('--dry-run', 'only show what would be given up').conflicts('yes'))
    .option('--yes', 'do not ask')
    .option(
      '--wait <SECONDS>',
      'how long to wait for an answer, and then for the domain to go on',
      wholeNumber(1, 3600),
      20,
    )
    .addOption(metadataOption());
  addNodeFlags(force)
    .option('--json', 'print one JSON object a line')
    .addHelpText('after', forceHelp)
    .action(async (nodes: string[], options: ForceCommand) => (await import('./force.js')).runForce(nodes, options));
}

function addBench(cli: Command): Command {
  return cli
    .command('bench')
    .description('run benchmarks, each with its baseline; --help lists them')
    .argument('[command]', 'benchmark to run (default: rates)')
    .argument('[options...]', 'options of the benchmark')
    .allowUnknownOption()
    .helpOption(false)
    .action((_name: unknown, _rest: unknown, _options: unknown, command: Command) => runBench(command.args));
}

function addCheck(cli: Command): void {
  cli
    .command('check')
    .description('check traces against all properties of virtual synchrony')
    .argument('<trace...>', 'trace files of all nodes, including crashed ones')
    .option('--quiesced', 'check liveness too: only for a run that ended idle, with all partitions healed')
    .option('--one-machine', 'check leases too: only for traces of one machine, with no reboot or sleep between')
    .option(
      '--expect <NAMES>',
      'properties (VSYNC,TOTAL,...) that the traces must put to the test; the check fails if they do not',
      propertiesIn,
    )
    .option('--json', 'print the report as one JSON object')
    .action(runCheck);
}

const diskHelp = `
The command changes nothing, and nodes may run meanwhile. Its exit status is 0 if all files are whole, and 1 otherwise.
Without --partial or --group it also fails if the directory lacks shards, or if the sends between its groups do not fit.

--group reads the group's newest log in the directory; another machine may have a newer one. It prints the snapshot, and
then each view and message since. If it knows the actor's function, it prints the final state instead. It knows those of
member and demo. The module of --module may also export the actor's onView, restore and codec.

The name of sharded actors stands for all their shards in the directory. A line with the event "shard" begins each. Their
module exports the keyed actors' function, and their initialState or initialStateFunc. Objects need only --objects.

The timers of ctx.after and the unconfirmed sends of ctx.send follow the state, or else the snapshot. Only the function
can tell what later messages have sent or set, and which timer has fired. A line with the event "unknown" says so.

Values that JSON lacks look like {"$Map":[[key,value]]}, {"$bigint":"1"} or {"$Uint8Array":"base64"}. A key of yours
that begins with $ gets a second $.`;

function addDisk(cli: Command): void {
  cli
    .command('disk')
    .description("show and check what nodes keep on disk, or print a group's state")
    .argument('<directory>', "the directory of the nodes, one node's folder in it, one log, or a backup")
    .option('--group <NAME>', "print this group's state, one JSON object a line")
    .option('--module <FILE>', "with --group: the module that exports the actor's function")
    .option('--export <NAME>', "with --module: the function's name (default: default, apply, or the group's name)")
    .option('--messages', 'with --group: print the snapshot and the messages even if the function is known')
    .addOption(new Option('--objects', 'with --group: print the final objects').conflicts(['module', 'messages']))
    .option('--partial', "the directory is one machine's part of a domain: check only its files")
    .option('--json', 'print the report as one JSON object')
    .addHelpText('after', diskHelp)
    .action(async (directory: string, options: DiskOptions, command: Command) => {
      const needs = { module: 'group', messages: 'group', objects: 'group', export: 'module' };
      for (const [flag, needed] of Object.entries(needs))
        if (flag in options && !(needed in options)) command.error(`error: --${flag} works only with --${needed}`);
      if (!(await (await import('./disk.js')).runDisk(directory, options))) process.exitCode = failed;
    });
}

const completionHelp = `
  bash:  nact-groups completion bash > ~/.local/share/bash-completion/completions/nact-groups
  zsh:   nact-groups completion zsh > "\${fpath[1]}/_nact-groups"
  fish:  nact-groups completion fish > ~/.config/fish/completions/nact-groups.fish`;

function addCompletion(cli: Command, bench: Command): void {
  cli
    .command('completion')
    .description('print a script with which a shell completes commands and options')
    .addArgument(new Argument('<shell>').choices(shells))
    .addHelpText('after', completionHelp)
    .action(async (shell: (typeof shells)[number]) => {
      await addBenchmarks(bench);
      process.stdout.write(completionScript(cli, shell));
    });
}

/** Ends the command in silence once the reader of its output has gone, as `head` does. */
function endWithReader(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
  // a command that handles signals listens to this error too, and closes what it has open
  if (process.listenerCount('SIGTERM') === 0) process.exit(failed);
}

for (const stream of [process.stdout, process.stderr]) stream.on('error', endWithReader);

try {
  await (await program()).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : misunderstood;
  else {
    process.stderr.write(`error: ${spellMarks(errorText(error))}\n`);
    process.exitCode = failed;
  }
}
