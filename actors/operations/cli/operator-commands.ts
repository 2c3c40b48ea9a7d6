/** The arguments and the help of the commands with which an operator reads and changes data. */
import { type Command, Option, Argument } from 'commander';
import { jobStates, RequestFailed } from '../../groups/admin/requests.js';
import { listActors, removeActor, sendToActor, showActor, giveUp, listShards, split } from './shard-commands.js';
import { listRows, withRangeFlags } from './actor-rows.js';
import { userOption } from './actor-user.js';
import { metadataOption, wholeNumber } from './arguments.js';
import { deleteGroup, listDomains, listGroups, listTools, runAction } from './group-commands.js';
import { changeFailed, listFailed, repair, showVersions, switchVersions } from './replica-commands.js';
import { changeJobs, getJob, listJobs, pauseQueue } from './job-commands.js';
import { listLocks, releaseLock } from './lock-commands.js';
import { clearMap, deleteKeys, getKey, listKeys, setKey, valueToSet } from './map-commands.js';
import { exportMap, importMap } from './map-files.js';
import { runMigrate, withMigrateFlags } from './migration-commands.js';
import { addNodeFlags } from './node-flags.js';
import { runExport, withExportFlags, withImportFlags } from './object-commands.js';
import { importObjects } from './object-import.js';
import { type CommandContext, type OperatorFlags, withContext } from './operating.js';
import { errorText } from './output.js';
import { printable } from './terminal.js';
import { releaseHolds, showHolds } from './hold-commands.js';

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
memory or its disk. Give it up only if none will: all its keys then begin anew. Objects and maps keep many shards in one
group, and all shards of that group go with it.`;

/** Adds the commands. */
export function addOperatorCommands(cli: Command): void {
  cli
    .command('domains')
    .description('list the domains that have nodes on this machine')
    .option('--json', 'print one JSON object a line')
    .addHelpText('after', '\nIt finds the nodes that share its temporary directory.')
    .action(listDomains);
  const command = askingIn(cli);
  const family = (name: string, description: string, first?: Argument): Asking =>
    askingIn(cli.command(name).description(description), first);
  const map = new Argument('<map>', 'name of the map');
  const queue = new Argument('<queue>', 'name of the queue');
  const group = new Argument('<name>', 'name of the group or of the sharded actors');
  const actors = new Argument('<name>', 'name of the sharded actors');
  command('tools', "list a domain's maps, queues and other tools, and what they hold", listTools);
  addMap(family('map', 'read, change, export and import the entries of a shared map', map));
  addJobs(family('jobs', 'list, retry and remove the jobs of a queue, or pause it', queue));
  addFailed(family('failed', 'list, retry and remove failed messages, sends and timers', group));
  addVersions(family('versions', "show the versions of an actor's function, or switch to the newest", group));
  command('repair', 'make replicas equal again, and set the losing states aside', repair)
    .addArgument(group)
    .option('--keep <NODE>', 'keep the states of this node (default: those of most replicas, or else of the oldest)');
  addBackups(cli);
  addObjectFiles(cli);
  addMigrate(cli);
  addHold(family('hold', 'show or release the held work of a copy that restore --domain has made'));
  addLock(family('lock', 'list locks and leaders, or release one'));
  addGroup(family('group', 'list groups, or delete one with its files'));
  addActor(family('actor', 'list keyed actors or objects, show one, or send it a message', actors));
  addShards(family('shards', 'list the shards of sharded actors, split their groups, or give up a lost one'));
  for (const each of unfinished.splice(0)) {
    const needsDomain = !each.options.some(({ long }) => long === '--backup');
    each
      .option('--domain <NAME>', `domain to ask${needsDomain ? ' (required)' : ''}`)
      .option('--json', 'print one JSON object a line')
      .option('--wait <SECONDS>', 'how long to wait for a node, and for each answer', wholeNumber(1, 3600), 20)
      .addOption(metadataOption())
      .addHelpText('after', commonHelp);
    addNodeFlags(each, "name of this command for authorize and the nodes' logs (default: user and host name)");
  }
}

/** Adds a command that asks a domain. `argumentsOf` may check the arguments before it is looked for, and give others. */
type Asking = (name: string, description: string, work: CommandWork, argumentsOf?: (of: Command) => unknown) => Command;

/** Commands that still lack the common flags, which the help lists after their own. */
const unfinished: Command[] = [];

/** For the commands below `parent`. `first` is the first argument of each. */
function askingIn(parent: Command, first?: Argument): Asking {
  return (name, description, work, argumentsOf = ({ processedArgs }): unknown => processedArgs) => {
    const command = parent.command(name).description(description);
    if (first) command.addArgument(first);
    unfinished.push(command);
    return command.action(async () => {
      const args = (await argumentsOf(command)) as never[];
      await withContext(command.opts(), (context) => work(context, ...args)).catch(fail);
    });
  };
}

function fail(error: unknown): void {
  process.stderr.write(`error: ${printable(errorText(error))}\n`);
  process.exitCode = error instanceof RequestFailed && error.code === 'uncertain' ? 3 : 1;
}

/** The arguments with the third, or the standard input, as an encoded value. */
async function withValue(command: Command): Promise<unknown[]> {
  const refuse = (error: unknown) => command.error(`error: the value is refused: ${printable(errorText(error))}`);
  const [name, key, value] = command.args;
  return [name, key, await valueToSet(value, command.opts()['text'] === true).catch(refuse)];
}

function addBackups(cli: Command): void {
  const backup: CommandWork = async (context, to: string) => (await backups()).runBackup(context, to);
  askingIn(cli)('backup', 'take one consistent copy of all durable groups and shards of a running domain', backup)
    .argument('<directory>', 'a new or empty directory')
    .option('--without <NAME...>', 'leave out these groups or sharded actors');
  cli
    .command('restore')
    .description("fill a machine's directory from a backup; run it on each machine before its nodes start")
    .argument('<backup>', 'the directory of the backup')
    .argument('<directory>', "the nodes' directory, new or empty")
    .option('--domain <NAME>', 'make a copy for this other domain, whose timers, sends and jobs are held')
    .option('--pack', 'put objects and sharded maps into few groups; the default')
    .option('--no-pack', 'keep the groups of the backup')
    .option('--json', 'print the result as one JSON object')
    .action(async (from: string, to: string, flags: OperatorFlags) => (await backups()).runRestore(from, to, flags));
}

function addObjectFiles(cli: Command): void {
  const exporting = cli.command('export').description("write a type's objects as JSON Lines or CSV");
  unfinished.push(exporting);
  withExportFlags(exporting)
    .addHelpText('after', valueHelp)
    .action(() => runExport(exporting).catch(fail));
  const importing = askingIn(cli)('import', 'check a file of JSON or CSV, and then write its objects', importObjects);
  withImportFlags(importing).addHelpText('after', valueHelp);
}

function addMigrate(cli: Command): void {
  const command = cli
    .command('migrate')
    .description("rewrite a type's objects in their present version, or try that on a backup");
  unfinished.push(command);
  withMigrateFlags(command).action(() => runMigrate(command).catch(fail));
}

function addHold(command: Asking): void {
  command('show', 'list what holds the work from its backup', showHolds);
  command('release', 'let the timers, sends, calls and jobs from the backup begin; asks first', releaseHolds)
    .argument('[name]', 'a name that hold show lists (default: all)')
    .option('--yes', 'do not ask');
}

function addMap(command: Asking): void {
  command('keys', 'list the keys in their order', listKeys)
    .option('--prefix <TEXT>', 'only keys that begin with this')
    .option('--after <KEY>', 'begin behind this key')
    .option('--limit <N>', 'at most so many keys (default: all)', count(1));
  command('get', 'print the value of a key as JSON', getKey).argument('<key>').addHelpText('after', valueHelp);
  command('set', 'set a key', setKey, withValue)
    .argument('<key>')
    .argument('[value]', 'the value as JSON (default: the standard input)')
    .option('--text', 'take the value as a string, as it is')
    .option('--ttl <MS>', 'the entry ends after so many milliseconds (default: never)', count(1))
    .addHelpText('after', valueHelp);
  command('delete', 'delete keys', deleteKeys).argument('<key...>');
  command('clear', 'delete all entries; asks first', clearMap).option('--yes', 'do not ask');
  command('export', 'write all entries as of one moment, as JSON Lines', exportMap)
    .argument('[file]', 'where to write them (default: the standard output)')
    .option('--prefix <TEXT>', 'only keys that begin with this')
    .addHelpText('after', fileHelp);
  command('import', 'check a file of JSON Lines, and then set its entries', importMap)
    .argument('<file>', 'the file, or - for the standard input')
    .option('--dry-run', 'only check the file')
    .addHelpText('after', fileHelp);
}

function addJobs(command: Asking): void {
  const state = (description: string): Option => new Option('--state <STATE>', description).choices(jobStates);
  const change = (step: 'retry' | 'remove' | 'cancel', description: string, instead: string): Command =>
    command(step, description, changeJobs, (made) => {
      const [[queue, ...ids], flags] = [made.args, made.opts<OperatorFlags>()];
      const all = flags.all ? 'failed' : flags.state;
      if (ids.length > 0 === (all !== undefined)) made.error(`error: give either ids of jobs or ${instead}`);
      return [queue, step, all ?? ids];
    }).argument('[id...]', 'ids of jobs');
  command('list', 'list jobs, with the reasons and stacks of their failures', listJobs)
    .addOption(state('only jobs in this state (default: all that are not done)'))
    .option('--limit <N>', 'at most so many jobs of each state', count(1), 100)
    .option('--offset <N>', 'leave out the first so many', count(0), 0);
  command('get', 'print one job with all its data', getJob).argument('<id>');
  change('retry', 'give failed jobs their attempts anew', '--all').option('--all', 'all failed jobs');
  change('remove', 'remove jobs', '--state')
    .option('--force', 'also jobs that run: their signals abort')
    .addOption(state('all jobs in this state'));
  change('cancel', 'let unfinished jobs fail', '--state').addOption(state('all jobs in this state'));
  command('pause', 'let no more jobs begin', (context, queue: string) => pauseQueue(context, queue, true));
  command('resume', 'let jobs begin again', (context, queue: string) => pauseQueue(context, queue, false));
}

function addFailed(command: Asking): void {
  command('list', 'list failed messages', listFailed);
  const steps = { retry: "give failed messages to the group's function again", remove: 'remove failed messages' };
  for (const step of ['retry', 'remove'] as const) {
    const made = command(step, steps[step], changeFailed, ({ args: [name, ...ids] }) => {
      const isAll = 'all' in made.opts();
      if (isAll ? ids.length > 0 : ids.length === 0) made.error('error: give either ids of messages or --all');
      return [name, 'afresh' in made.opts() ? 'afresh' : step, ids];
    });
    made.argument('[id...]', 'ids of messages').option('--all', 'all of them');
    if (step === 'retry')
      made.option('--afresh', "forget an object's inner calls and steps so far, and make them anew");
  }
}

function addVersions(command: Asking): void {
  command('show', 'show which version runs, which are stored, and which may go', showVersions);
  command('switch', 'switch to the newest version, for good', switchVersions);
}

function addLock(command: Asking): void {
  command('list', 'list who holds locks and leads, and who waits', listLocks);
  command('release', 'take a lock from its holders: their signals abort, and the next in line gets it', releaseLock)
    .argument('<name>', 'name of the lock')
    .option('--leader', 'take the lead of this name instead');
}

function addGroup(command: Asking): void {
  command('list', 'list the groups, also those that are only on disk', listGroups);
  command('delete', "delete a group's state and its files at all nodes; asks first", deleteGroup)
    .argument('<group>', 'name of the group, such as tools.map.carts')
    .option('--yes', 'do not ask')
    .addHelpText('after', deleteHelp);
  const runs = 'ask for an action that your program offers with serveOperators, and print its result as JSON';
  command('run', runs, runAction)
    .argument('<group>')
    .argument('<action>')
    .argument('[json]', 'what the action gets; a text that is not JSON is taken as a string');
}

function addActor(command: Asking): void {
  command('keys', 'list the keys, shard by shard', listActors)
    .option('--prefix <TEXT>', 'only keys that begin with this')
    .option('--limit <N>', 'at most so many keys (default: all)', count(1));
  command('get', 'print the state and the timers of a key', showActor).argument('<key>');
  withRangeFlags(command('rows', "print the rows of an object's collection in their order", listRows))
    .argument('<key>')
    .argument('<collection>')
    .option('--limit <N>', 'at most so many rows (default: all)', count(1));
  command('remove', 'remove an object without running its code', removeActor)
    .argument('<key>')
    .option('--yes', 'do not ask');
  for (const verb of ['send', 'ask'] as const) {
    const description = verb === 'ask' ? 'send a message, and print the reply' : 'send a message';
    const sending = command(verb, description, sendToActor, async (made) => [verb, ...(await withValue(made))])
      .argument('<key>')
      .argument('[message]', 'the message as JSON (default: the standard input)')
      .option('--text', 'take the message as a string, as it is')
      .addHelpText('after', valueHelp);
    if (verb === 'ask') sending.addOption(userOption());
  }
}

function addShards(command: Asking): void {
  const lists = 'count the shards of all sharded actors by status, or list where those of one name are';
  command('list', lists, listShards)
    .argument('[name]', 'name of the sharded actors')
    .option('--groups', 'list the groups of that name, with their coordinators and splits');
  command('split', 'split a group of shards into two halves, which never join again', split)
    .argument('<name>', 'name of the sharded actors')
    .argument('[shard]', 'number of any shard of the group (default: the group with the most shards)', count(0));
  command('give-up', 'give up a lost shard and the others of its group, with all their keys; asks first', giveUp)
    .argument('<name>', 'name of the sharded actors')
    .argument('<shard>', "number of the shard, or 'all' for all that are lost", (text) =>
      text === 'all' ? text : count(0)(text),
    )
    .option('--yes', 'do not ask')
    .addHelpText('after', giveUpHelp);
}
