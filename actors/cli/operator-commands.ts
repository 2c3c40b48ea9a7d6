/** The arguments and the help of the commands with which an operator reads and changes data. */
import { type Command, Option } from 'commander';
import { jobStates, RequestFailed } from '../operating/requests.js';
import { listActors, sendToActor, showActor } from './actor-commands.js';
import { metadataOption, wholeNumber } from './arguments.js';
import { listDomains } from './domains.js';
import { changeFailed, listFailed } from './failed-commands.js';
import { deleteGroup, listGroups, listTools, runAction } from './group-commands.js';
import { changeJobs, getJob, listJobs, pauseQueue } from './job-commands.js';
import { listLocks, releaseLock } from './lock-commands.js';
import { clearMap, deleteKeys, getKey, listKeys, setKey, valueToSet } from './map-commands.js';
import { exportMap, importMap } from './map-files.js';
import { addNodeFlags } from './node-flags.js';
import { type CommandContext, type OperatorFlags, withContext } from './operating.js';
import { errorText } from './output.js';
import { repair } from './repair-command.js';
import { giveUp, listSharded, listShards } from './shard-commands.js';
import { printable } from './terminal.js';
import { showVersions, switchVersions } from './version-commands.js';

/** Does a command's work. `args` are its arguments, of which commander has checked the number. */
type CommandWork = (context: CommandContext, ...args: never[]) => Promise<void>;

const count = (least: number) => wholeNumber(least, Number.MAX_SAFE_INTEGER);
/** These load much code that no other command needs. */
const backups = () => import('./backup-commands.js');

const commonHelp = `
The command is not a node of the domain: it asks one. It needs the domain's key and the consent of authorize, and the node
logs each change.

Exit status: 0 for success, 1 for a failure, 2 for wrong arguments, 3 if a change may or may not have been made.`;

const valueHelp = `
Values that JSON lacks look like {"$Date":"2030-01-31T12:00:00Z"}, {"$bigint":"1"}, {"$Map":[[key,value]]} or
{"$Buffer":"base64"}. A field of yours that begins with $ gets a second $.`;

const fileHelp = `
Each line is one entry: {"key":"tea","value":5}. It may have "expiresAt", in milliseconds since 1970.${valueHelp}`;

const deleteHelp = `
Running members of the group end, and calls to them fail with NotAMember. A program that opens the group again begins
with the initial state. A node that is down deletes its files when it is back.`;

const giveUpHelp = `
A shard is lost while no running process has it. It works again by itself when one of its last holders returns with its
memory or its disk. Give it up only if none will: all its keys then begin anew.`;

/** Adds the commands. */
export function addOperatorCommands(cli: Command): void {
  cli
    .command('domains')
    .description('list the domains that have nodes on this machine')
    .option('--json', 'print one JSON object a line')
    .addHelpText('after', '\nIt finds the nodes that share its temporary directory.')
    .action(listDomains);
  const tools = cli.command('tools').description("list a domain's maps, queues and other tools, and what they hold");
  act(tools, listTools);
  addMap(cli.command('map').description('read, change, export and import the entries of a shared map'));
  addJobs(cli.command('jobs').description('list, retry and remove the jobs of a queue, or pause it'));
  addFailed(cli.command('failed').description('list, retry and remove the messages that BacklogFull has stopped'));
  addVersions(cli.command('versions').description("show the versions of an actor's function, or switch to the newest"));
  act(
    cli
      .command('repair')
      .description('make replicas equal again, and set the losing states aside')
      .argument('<name>', 'name of the group or of the sharded actors')
      .option('--keep <NODE>', 'keep the states of this node (default: those of most replicas, or else of the oldest)'),
    repair,
  );
  addBackups(cli);
  addLock(cli.command('lock').description('list locks and leaders, or release one'));
  addGroup(cli.command('group').description('list groups, or delete one with its files'));
  addActor(cli.command('actor').description('list keyed actors, show one, or send it a message'));
  addShards(cli.command('shards').description('list the shards of sharded actors, or give up a lost one'));
}

/** `argumentsOf` may check the arguments before the domain is looked for, and give others. */
function act(command: Command, work: CommandWork, argumentsOf = (_: Command): unknown => command.processedArgs): void {
  command
    .option('--domain <NAME>', 'domain to ask (required)')
    .option('--json', 'print one JSON object a line')
    .option('--wait <SECONDS>', 'how long to wait for a node, and for each answer', wholeNumber(1, 3600), 20)
    .addOption(metadataOption());
  addNodeFlags(command, "name of this command for authorize and the nodes' logs (default: user and host name)")
    .addHelpText('after', commonHelp)
    .action(async () => {
      const args = (await argumentsOf(command)) as never[];
      try {
        await withContext(command.opts(), (context) => work(context, ...args));
      } catch (error) {
        process.stderr.write(`error: ${printable(errorText(error))}\n`);
        process.exitCode = error instanceof RequestFailed && error.code === 'uncertain' ? 3 : 1;
      }
    });
}

/** The arguments with the third, or the standard input, as an encoded value. */
async function withValue(command: Command): Promise<unknown[]> {
  const refuse = (error: unknown) => command.error(`error: the value is refused: ${printable(errorText(error))}`);
  const [name, key, value] = command.args;
  return [name, key, await valueToSet(value, command.opts()['text'] === true).catch(refuse)];
}

function addBackups(cli: Command): void {
  act(
    cli
      .command('backup')
      .description('take one consistent copy of all durable groups and shards of a running domain')
      .argument('<directory>', 'a new or empty directory')
      .option('--without <NAME...>', 'leave out these groups or sharded actors'),
    async (context, to: string) => (await backups()).runBackup(context, to),
  );
  cli
    .command('restore')
    .description("fill a machine's directory from a backup; run it on each machine before its nodes start")
    .argument('<backup>', 'the directory of the backup')
    .argument('<directory>', "the nodes' directory, new or empty")
    .option('--json', 'print the result as one JSON object')
    .action(async (from: string, to: string, { json }: OperatorFlags) => (await backups()).runRestore(from, to, json));
}

function addMap(parent: Command): void {
  const command = (name: string, description: string): Command =>
    parent.command(name).description(description).argument('<map>', 'name of the map');
  act(
    command('keys', 'list the keys in their order')
      .option('--prefix <TEXT>', 'only keys that begin with this')
      .option('--after <KEY>', 'begin behind this key')
      .option('--limit <N>', 'at most so many keys (default: all)', count(1)),
    listKeys,
  );
  act(command('get', 'print the value of a key as JSON').argument('<key>').addHelpText('after', valueHelp), getKey);
  act(
    command('set', 'set a key')
      .argument('<key>')
      .argument('[value]', 'the value as JSON (default: the standard input)')
      .option('--text', 'take the value as a string, as it is')
      .option('--ttl <MS>', 'the entry ends after so many milliseconds (default: never)', count(1))
      .addHelpText('after', valueHelp),
    setKey,
    withValue,
  );
  act(command('delete', 'delete keys').argument('<key...>'), deleteKeys);
  act(command('clear', 'delete all entries; asks first').option('--yes', 'do not ask'), clearMap);
  act(
    command('export', 'write all entries as of one moment, as JSON Lines')
      .argument('[file]', 'where to write them (default: the standard output)')
      .option('--prefix <TEXT>', 'only keys that begin with this')
      .addHelpText('after', fileHelp),
    exportMap,
  );
  act(
    command('import', 'check a file of JSON Lines, and then set its entries')
      .argument('<file>', 'the file, or - for the standard input')
      .option('--dry-run', 'only check the file')
      .addHelpText('after', fileHelp),
    importMap,
  );
}

function addJobs(parent: Command): void {
  const command = (name: string, description: string): Command =>
    parent.command(name).description(description).argument('<queue>', 'name of the queue');
  const state = (description: string): Option => new Option('--state <STATE>', description).choices(jobStates);
  const change = (step: 'retry' | 'remove' | 'cancel', made: Command, instead: string): void =>
    act(made.argument('[id...]', 'ids of jobs'), changeJobs, ({ args: [queue, ...ids] }) => {
      const flags = made.opts<OperatorFlags>();
      const all = flags.all ? 'failed' : flags.state;
      if (ids.length > 0 === (all !== undefined)) made.error(`error: give either ids of jobs or ${instead}`);
      return [queue, step, all ?? ids];
    });
  act(
    command('list', 'list jobs, with the reasons and stacks of their failures')
      .addOption(state('only jobs in this state (default: all that are not done)'))
      .option('--limit <N>', 'at most so many jobs of each state', count(1), 100)
      .option('--offset <N>', 'leave out the first so many', count(0), 0),
    listJobs,
  );
  act(command('get', 'print one job with all its data').argument('<id>'), getJob);
  change('retry', command('retry', 'give failed jobs their attempts anew').option('--all', 'all failed jobs'), '--all');
  const remove = command('remove', 'remove jobs').option('--force', 'also jobs that run: their signals abort');
  change('remove', remove.addOption(state('all jobs in this state')), '--state');
  change('cancel', command('cancel', 'let unfinished jobs fail').addOption(state('all jobs in this state')), '--state');
  act(command('pause', 'let no more jobs begin'), (context, queue: string) => pauseQueue(context, queue, true));
  act(command('resume', 'let jobs begin again'), (context, queue: string) => pauseQueue(context, queue, false));
}

function addFailed(parent: Command): void {
  const command = (name: string, description: string): Command =>
    parent.command(name).description(description).argument('<name>', 'name of the group or of the sharded actors');
  act(command('list', 'list failed messages'), listFailed);
  const steps = { retry: "give failed messages to the group's function again", remove: 'remove failed messages' };
  for (const step of ['retry', 'remove'] as const) {
    const made = command(step, steps[step]).argument('[id...]', 'ids of messages').option('--all', 'all of them');
    act(made, changeFailed, ({ args: [name, ...ids] }) => {
      const isAll = 'all' in made.opts();
      if (isAll ? ids.length > 0 : ids.length === 0) made.error('error: give either ids of messages or --all');
      return [name, step, ids];
    });
  }
}

function addVersions(parent: Command): void {
  const command = (name: string, description: string): Command =>
    parent.command(name).description(description).argument('<name>', 'name of the group or of the sharded actors');
  act(command('show', 'show which version runs, and which may go'), showVersions);
  act(command('switch', 'switch to the newest version, for good'), switchVersions);
}

function addLock(parent: Command): void {
  act(parent.command('list').description('list who holds locks and leads, and who waits'), listLocks);
  act(
    parent
      .command('release')
      .description('take a lock from its holders: their signals abort, and the next in line gets it')
      .argument('<name>', 'name of the lock')
      .option('--leader', 'take the lead of this name instead'),
    releaseLock,
  );
}

function addGroup(parent: Command): void {
  act(parent.command('list').description('list the groups, also those that are only on disk'), listGroups);
  act(
    parent
      .command('delete')
      .description("delete a group's state and its files at all nodes; asks first")
      .argument('<group>', 'name of the group, such as tools.map.carts')
      .option('--yes', 'do not ask')
      .addHelpText('after', deleteHelp),
    deleteGroup,
  );
  act(
    parent
      .command('run')
      .description('ask for an action that your program offers with serveOperators, and print its result as JSON')
      .argument('<group>')
      .argument('<action>')
      .argument('[json]', 'what the action gets; a text that is not JSON is taken as a string'),
    runAction,
  );
}

function addActor(parent: Command): void {
  const command = (name: string, description: string): Command =>
    parent.command(name).description(description).argument('<name>', 'name of the sharded actors');
  act(
    command('keys', 'list the keys, shard by shard')
      .option('--prefix <TEXT>', 'only keys that begin with this')
      .option('--limit <N>', 'at most so many keys (default: all)', count(1)),
    listActors,
  );
  act(command('get', 'print the state and the timers of a key').argument('<key>'), showActor);
  for (const verb of ['send', 'ask'] as const) {
    const made = command(verb, verb === 'ask' ? 'send a message, and print the reply' : 'send a message')
      .argument('<key>')
      .argument('[message]', 'the message as JSON (default: the standard input)')
      .option('--text', 'take the message as a string, as it is');
    act(made.addHelpText('after', valueHelp), sendToActor, async () => [verb, ...(await withValue(made))]);
  }
}

function addShards(parent: Command): void {
  act(
    parent
      .command('list')
      .description('count the shards of all sharded actors by status, or list where those of one name are')
      .argument('[name]', 'name of the sharded actors'),
    (context, name?: string) => (name === undefined ? listSharded(context) : listShards(context, name)),
  );
  act(
    parent
      .command('give-up')
      .description('give up a lost shard with all its keys, so that it begins anew; asks first')
      .argument('<name>', 'name of the sharded actors')
      .argument('<shard>', "number of the shard, or 'all' for all that are lost", (text) =>
        text === 'all' ? text : count(0)(text),
      )
      .option('--yes', 'do not ask')
      .addHelpText('after', giveUpHelp),
    giveUp,
  );
}
