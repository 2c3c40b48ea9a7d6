/** What `nact-groups force` says of a node's situation, for people. */
import type { Situation } from '../../../lib/inspection/force-orders.js';

/** A line names this many groups, and counts the rest. */
const groupsNamedMax = 8;

const places = {
  going: 'goes on',
  incomplete: 'waits for more nodes',
  logs: 'has a durable group that waits for a log',
  holders: 'has a group that waits for nodes that are cut off',
  wedged: 'has no quorum',
  outside: 'is in no domain',
} as const satisfies Record<Situation['place'], string>;

function groupsIn(names: readonly string[]): string {
  const more = names.length - groupsNamedMax;
  const named = names.slice(0, groupsNamedMax).map((name) => `'${name}'`);
  return `${named.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/** What a node waits for, a line for each thing. The command, which finds the node itself, replaces the library's call. */
export function waitsIn({ waits }: Pick<Situation, 'waits'>): string[] {
  return waits.map(({ what, who, millis, groups }) => {
    const seconds = Math.floor(millis / 1000);
    const cause = `${what.replace(/forceOn\(\[.*?\]\).*? would/, 'force would')}: ${who.join(', ')}`;
    return `${cause}${seconds > 0 ? `, for ${seconds} s` : ''}${groups.length > 0 ? ` (${groupsIn(groups)})` : ''}`;
  });
}

/** What a `force` at this node gives up, a line for each thing. */
export function lossesIn({ place, nodes, missing, lost }: Situation): string[] {
  const gone = missing.length > 0 ? missing.join(', ') : 'the missing nodes';
  if (place === 'logs') return [`every write that only the logs of ${gone} hold, confirmed or not`];
  if (place === 'holders')
    return [`every write that only ${gone} hold, confirmed or not: ${groupsIn(lost)} may begin empty`];
  if (place === 'incomplete')
    return [
      'the wait for enough nodes: if others run or have a state, there are two domains, and one loses its writes',
    ];
  if (place !== 'wedged') return [`every write that only ${gone} hold, in memory or on disk, confirmed or not`];
  return [
    `the nodes ${gone}, and every write that they have confirmed since they were last heard`,
    `every message that ${nodes[0] ?? ''} has not delivered, since the domain goes on from its states`,
    ...(lost.length > 0 ? [`the whole state of ${groupsIn(lost)}, of which only these nodes are members`] : []),
    'refs to actors, which die; a request that is repeated across the change may take effect twice',
  ];
}

function listed(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  - ${line}`)];
}

/** Where a node stands and what it waits for. */
export function situationText(situation: Situation): string {
  return [`${situation.id} ${places[situation.place]}.`, ...listed('It waits for:', waitsIn(situation))].join('\n');
}

/** All that an operator has to know before the order. */
export function planText(target: Situation): string {
  return [
    situationText(target),
    `These nodes go on: ${target.nodes.join(', ')}`,
    ...listed('You give up:', lossesIn(target)),
    'Be certain that what is missing is gone for good. If a directory of it turns up, keep it, but start no node there.',
  ].join('\n');
}
