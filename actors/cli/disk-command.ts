/** The arguments and the help of `nact-groups disk`. */
import { type Command, Option } from 'commander';
import type { DiskOptions } from './disk.js';

const help = `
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

/** Adds the command. */
export function addDisk(cli: Command): void {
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
    .addHelpText('after', help)
    .action(async (directory: string, options: DiskOptions, command: Command) => {
      for (const [flag, needed] of [
        ['module', 'group'],
        ['messages', 'group'],
        ['objects', 'group'],
        ['export', 'module'],
      ] as const) {
        if (flag in options && !(needed in options)) command.error(`error: --${flag} works only with --${needed}`);
      }
      if (!(await (await import('./disk.js')).runDisk(directory, options))) process.exitCode = 1;
    });
}
