/** The command `scale`: the costs of thousands of groups and of a hundred members, and how they grow. */
import { defaults } from '../../lib/state/options.js';
import { perform } from '../command.js';
import { exponentOf } from '../fit.js';
import { commandLine, jsonHelp, list, number, readArgs } from '../options.js';
import { formatTable } from '../table.js';
import { burstLength, measureGroups, measureMembers, nodesOfGroups } from './measure.js';
import type { GroupsRow, MembersRow } from './measure.js';

const help = `Measures ${nodesOfGroups} processes with many groups, and many processes in one group.

${commandLine('scale')} [options]

  --groups 1,100,1000,10000   numbers of groups; 0: none
  --members 2,10,30,100       numbers of processes, at about 70 MB each; 0: none
  --heartbeat MS              of these processes; default: 10 for each process, at least 100. The timeout is ten times that
${jsonHelp}
  --quick                     up to 1,000 groups and 10 processes
  --help

form: from the first spawn in a running domain until all members have their state and the full view.
wait: the longest time for a multicast in another group meanwhile. heap, used: of one node for an idle group, before and
after each member has sent a message. crash: from the kill of the oldest node until all have their new views.
load: until all processes have loaded their code. join: from then until all are in the group.
burst: until all have delivered ${burstLength} multicasts in one order. idle: processor time of all in a second.
exponent: of the power law that fits all sizes but the smallest; 1 is linear.
`;

const spec = {
  groups: { type: 'string' },
  members: { type: 'string' },
  heartbeat: { type: 'string' },
  json: { type: 'string' },
  quick: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

interface Plan {
  readonly groups: readonly number[];
  readonly members: readonly number[];
  readonly heartbeat: number | null;
}

/** All processes share a few cores, so each waits longer for its turn among many. */
const heartbeatPerMember = 10;

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const sizes = (option: string, text: string, least: number, most: number): number[] =>
    text === '0' ? [] : list(option, text, (item) => number(option, item, least, most, true)).sort((a, b) => a - b);
  const plan: Plan = {
    groups: sizes('groups', values.groups ?? (values.quick ? '1,100,1000' : '1,100,1000,10000'), 1, 60_000),
    members: sizes('members', values.members ?? (values.quick ? '2,10' : '2,10,30,100'), 2, 256),
    heartbeat: values.heartbeat === undefined ? null : number('heartbeat', values.heartbeat, 10, 5000, true),
  };
  return { plan, json: values.json };
}

/** A table with the sizes in its first column, and the exponents of the times in its last line. */
function tableOf<K extends string>(
  rows: readonly Record<NoInfer<K>, number>[],
  size: NoInfer<K>,
  titles: Record<K, string>,
): string[] {
  const keys = Object.keys(titles) as K[];
  const lines = rows.map((row) => keys.map((key) => row[key].toFixed(0)));
  const exponent = (key: K): string =>
    titles[key].endsWith(' ms')
      ? exponentOf(rows.slice(1).map((row) => ({ size: row[size], count: row[key] }))).toFixed(2)
      : '';
  if (rows.length > 2) lines.push(['exponent', ...keys.slice(1).map(exponent)]);
  return rows.length === 0 ? [] : [formatTable(Object.values(titles), lines, 1)];
}

function tablesOf(groups: readonly GroupsRow[], members: readonly MembersRow[]): string {
  const last = { crash: 'crash ms', suspicions: 'false suspicions' };
  return [
    ...tableOf(groups, 'groups', {
      groups: 'groups',
      form: 'form ms',
      longestWait: 'wait ms',
      heap: 'heap B',
      heapAfterUse: 'used B',
      ...last,
    }),
    ...tableOf(members, 'members', {
      members: 'members',
      heartbeat: 'heartbeat',
      load: 'load ms',
      join: 'join ms',
      burst: 'burst ms',
      idleCpu: 'idle ms',
      ...last,
    }),
  ].join('\n\n');
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'scale',
    help,
    readPlan,
    subject: () => 'a process for each node, UDP multicast on loopback',
    parts: ({ groups, members }) => groups.length + members.length,
    async measure(plan, to) {
      const groups: GroupsRow[] = [];
      const members: MembersRow[] = [];
      for (const count of plan.groups) {
        to.tell(`groups: ${count}`);
        groups.push(await measureGroups(count));
        to.done();
      }
      for (const count of plan.members) {
        to.tell(`members: ${count}`);
        members.push(
          await measureMembers(count, plan.heartbeat ?? Math.max(defaults.heartbeat, heartbeatPerMember * count)),
        );
        to.done();
      }
      return { tables: tablesOf(groups, members), figures: { groups, members }, isPartial: false };
    },
  });
}
