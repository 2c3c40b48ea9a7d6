/** The arguments and the help of `nact-groups export` and `import`. */
import { type Command, Option } from 'commander';
import { type ExportFlags, exportObjects } from './object-export.js';
import { inBackup, inDomain } from './object-sources.js';
import { type OperatorFlags, withContext } from './operating.js';

const exportHelp = `
Each line is one object: {"key":"ann","version":0,"state":{}}. It may have "collections", "timers" and waiting "sends".
Beyond 1 MB of rows it has "more":true, and its rows go on in the next line. States are as stored, without upgrade and
defaults. Failed messages, events, unfinished calls and sends that are still under way are left out. A send or timer that has
run in part is also listed as "unfinished": only a backup has its journal.

In a running domain each line is of its own moment. For one moment, export a backup.

CSV has the states, or the rows of one collection, with a column for each field. Text that a spreadsheet might take for a
formula, a number or a date begins with an apostrophe. So does a number that it would round, and a formula behind a line
break or another separator.`;

const importHelp = `
Each line is one object, as export writes it: {"key":"ann","version":0,"state":{}}. Older versions are upgraded.
The states that export has written as CSV come back too.

With --key-column, the file has plain rows of the present version: JSON Lines, a JSON array, or CSV with a header. The
type's schema checks them. CSV has only text, so it needs a schema that coerces. The notation with $ is not for plain rows.

A wrong line stops the command before it writes anything. An object whose unique value is taken is named and left out.

Each object appears whole, but the import is not atomic. You can repeat it. Timers and sends are paused until an import
has written or kept all objects of its file. Then those whose time is up run at once. For types that call each other,
first import each file with --paused, and then each with --start.`;

/** Adds the arguments and flags of `export` to a command. */
export function withExportFlags(command: Command): Command {
  const separator = 'with CSV: what your spreadsheet expects; a semicolon comes with decimal commas (default: a comma)';
  return command
    .argument('<type>', 'name of the objects')
    .argument('[file]', 'where to write them (default: the standard output)')
    .addOption(new Option('--backup <DIR>', 'read this backup, and ask no domain').conflicts('domain'))
    .addOption(
      new Option('--format <FORMAT>', 'csv for a file *.csv, and otherwise jsonl by default').choices(['jsonl', 'csv']),
    )
    .option('--prefix <TEXT>', 'only keys that begin with this')
    .option('--collection <NAME>', "with CSV: this collection's rows in place of the states")
    .addOption(new Option('--separator <NAME>', separator).choices(['comma', 'semicolon']))
    .addHelpText('after', exportHelp);
}

function addName(name: string, earlier: readonly string[] = []): string[] {
  return [...earlier, name];
}

/** The same for `import`. */
export function withImportFlags(command: Command): Command {
  return command
    .argument('<type>', 'name of the objects')
    .argument('<file>', 'the file, or - for the standard input')
    .option('--key-column <NAME>', 'read plain rows, whose keys are in this column or field')
    .option('--skip-column <NAME>', 'with plain rows: leave this column out; you can repeat it', addName)
    .addOption(new Option('--decimal <MARK>', 'with CSV: how to read 1,234 and 1.234').choices(['point', 'comma']))
    .option('--null <TEXT>', 'with CSV: the text without quotes that stands for no value (default: an empty cell)')
    .addOption(
      new Option(
        '--keep-unknown',
        "with an export's JSON Lines: store the fields that the schema does not know",
      ).conflicts('keyColumn'),
    )
    .option('--overwrite', 'replace existing objects; from a table, only their states (default: keep them)')
    .option('--no-timers', "leave out the file's timers")
    .addOption(new Option('--sends <ACTION>', "what to do with the file's waiting sends").choices(['deliver', 'drop']))
    .option('--afresh', 'run "unfinished" sends and timers from their start, which repeats their inner calls and steps')
    .option('--paused', 'start no timers and sends yet')
    .addOption(
      new Option('--start', "write nothing, but start the paused timers and sends of the file's objects")
        .conflicts(['paused', 'overwrite', 'timers'])
        .implies({ sends: 'deliver', afresh: true }),
    )
    .option('--dry-run', 'only check the file')
    .addHelpText('after', importHelp);
}

/** Checks the flags of `export` at once, and then does its work. */
export function runExport(command: Command): Promise<void> {
  const [type = '', file = '-'] = command.args;
  const given = command.opts<OperatorFlags & ExportFlags & { backup?: string }>();
  const flags = { ...given, format: given.format ?? (/\.csv$/i.test(file) ? 'csv' : 'jsonl') };
  for (const flag of ['collection', 'separator'])
    if (flag in flags && flags.format !== 'csv') command.error(`error: --${flag} works only with --format csv`);
  if (flags.backup !== undefined) return exportObjects(inBackup(flags.backup, type), type, file, flags);
  if (!Object.hasOwn(flags, 'domain')) command.error('error: give either --domain or --backup');
  return withContext(flags, (context) => exportObjects(inDomain(context, type), type, file, flags));
}
