/** What the operator's commands share: the connection to the domain, the group names of tools, and tables. */
import { hostname, userInfo } from 'node:os';
import type { Config } from '../../../lib/membership/configuration.js';
import { digestOf } from '../../groups/api/digest-of.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { ObserverRunner } from '../inspector/observer-runner.js';
import { jsonOf } from '../../groups/admin/json.js';
import type { Operator } from '../../groups/admin/operator.js';
import { type JobStage, RequestFailed } from '../../groups/admin/requests.js';
import { type NodeFlags, outsideOptions } from './node-flags.js';
import { print } from './output.js';
import { printable, type Column, tableLines } from './terminal.js';

/** The options of such commands. Each has only some of those after `wait`. */
export interface OperatorFlags extends NodeFlags {
  /** In seconds. */
  readonly wait: number;
  readonly prefix?: string;
  readonly after?: string;
  readonly limit?: number;
  readonly offset?: number;
  /** In milliseconds. */
  readonly ttl?: number;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly state?: JobStage;
  readonly all?: boolean;
  readonly without?: string[];
  readonly force?: boolean;
  readonly leader?: boolean;
  readonly keep?: string;
  readonly groups?: boolean;
  /** Encoded. */
  readonly user?: Uint8Array;
}

/** A command's connection to its domain. */
export interface CommandContext {
  readonly operator: Operator;
  /** The first configuration that the command has seen. */
  readonly config: Config;
  readonly flags: OperatorFlags;
  /** Waits for as long as the flags say. */
  readonly ask: Operator['ask'];
  /** Prints a line or several for people, or with `--json` an object. */
  readonly say: (text: string | readonly string[], object: object) => Promise<void>;
}

/** Connects to the domain as an observer, runs a command, and disconnects. */
export async function withContext(
  flags: OperatorFlags,
  run: (context: CommandContext) => Promise<void>,
): Promise<void> {
  const { name = ownName(), json = false } = flags;
  const wait = flags.wait * 1000;
  const { operator, opened, close } = new ObserverRunner(outsideOptions({ ...flags, name }));
  let hasWarned = false;
  const ask: CommandContext['ask'] = async (group, action, args) => {
    const answer = await operator.ask(group, action, args, wait);
    if (!hasWarned && (answer as { isCurrent?: boolean } | null)?.isCurrent === false) {
      hasWarned = true;
      process.stderr.write('warning: the node that answers is cut off from the others, so this may be out of date\n');
    }
    return answer;
  };
  const say: CommandContext['say'] = (text, object) =>
    print(`${json ? jsonOf(object) : [text].flat().map(printable).join('\n')}\n`);
  try {
    await opened;
    await run({ operator, config: await operator.domain(wait), flags, ask, say });
  } finally {
    await close();
  }
}

/** The nodes' logs show this name. */
function ownName(): string {
  // a container may run under a user id that has no name
  const user = ifPossible(() => userInfo().username) ?? 'operator';
  return `${user.slice(0, 20)}@${hostname().slice(0, 40)}`.replace(/[^\w.@-]/g, '_');
}

/** Prints a table, or with `--json` an object for each row. `cellsOf` gives the cells of a row by their heads. */
export async function printTable<Row extends object>(
  { json }: Pick<OperatorFlags, 'json'>,
  rows: readonly Row[],
  ifEmpty: string,
  cellsOf: (row: Row) => Cells,
): Promise<void> {
  const cells = rows.map(cellsOf);
  const columns = Object.keys(cells[0] ?? {}).map((head): Column<Cells> => [head, 'text', (row) => row[head] ?? '']);
  const lines = json ? rows.map(jsonOf) : rows.length === 0 ? [printable(ifEmpty)] : tableLines(cells, columns);
  await print(lines.map((line) => `${line}\n`).join(''));
}

type Cells = Readonly<Record<string, string | number>>;

/** The group of a map or a queue. The toolkit names it so, and files on disk have the name, so it never changes. */
export function groupOfTool(kind: string, name: string): string {
  const plain = name.replace(/[^\w.-]/g, '_').slice(0, 100);
  return `tools.${kind}.${plain}${plain === name ? '' : `$${digestOf(name).slice(0, 24)}`}`;
}

/** The kind of tool that a group belongs to, and the tool's name as far as the group shows it; undefined for other groups. */
export function toolOfGroup(group: string): { readonly kind: string; readonly name: string } | undefined {
  const [, kind, name = ''] = /^tools\.(\w+)(?:\.([\w.-]+)(?:\$\w+)?)?$/.exec(group) ?? [];
  return kind === undefined ? undefined : { kind, name: kind === 'map' || kind === 'jobs' ? name : '' };
}

/** The group of a map or a queue that a process has open. Throws for any other, and so creates none. */
export function openGroup({ config, flags }: CommandContext, kind: 'map' | 'jobs', name: string): string {
  const group = groupOfTool(kind, name);
  if (config.groups.has(group)) return group;
  const noun = kind === 'map' ? 'map' : 'queue';
  const names = [...config.groups.keys()]
    .map(toolOfGroup)
    .flatMap((tool) => (tool?.kind === kind ? `'${tool.name}'` : []));
  const others = names.length === 0 ? `none holds any ${noun}` : `they hold ${names.sort().slice(0, 20).join(', ')}`;
  throw new RequestFailed('missing', `no process of domain '${flags.domain}' holds a ${noun} '${name}'; ${others}`);
}
