/** A run as text for a person. */
import type { Fact } from './facts.js';
import type { Played, Problem } from './run.js';

/** The short form cuts the lines of the nodes' logs to this length. */
const lineMax = 220;

/** The first problem of each property. */
export function firstOfEach(problems: readonly Problem[]): Problem[] {
  return problems.filter((problem) => problems.find(({ property }) => property === problem.property) === problem);
}

function networkText(cuts: Fact<'network'>['cuts']): string {
  const links = cuts.flatMap(([from, to]) => {
    if (!cuts.some(([one, other]) => one === to && other === from)) return `${from}>${to}`;
    return from < to ? `${from}-${to}` : [];
  });
  return links.length === 0 ? 'the network is whole' : `cut: ${links.join(' ')}`;
}

function textOf(fact: Fact): string {
  switch (fact.kind) {
    case 'network':
      return networkText(fact.cuts);
    case 'forwarder':
      return `connections to ${fact.machine} are ${fact.refuses ? 'refused' : 'accepted'}`;
    case 'wiped':
      return `the disk of ${fact.machine} is wiped`;
    case 'forced':
      return `an operator forces ${fact.machines.join(' ')}`;
    case 'finished':
      return 'the end';
    case 'ended':
      return `${fact.process} ${fact.how}`;
    case 'shows':
      return `${fact.process} ${fact.lost.length > 0 ? `DROPS ${fact.lost.length} and ` : ''}gains ${fact.gained.length} writes of '${fact.group}'`;
    case 'wrote':
      return `${fact.process} wrote ${fact.write} to '${fact.group}'`;
    case 'read':
      return `${fact.process} read '${fact.group}'`;
    case 'leased':
      return `${fact.process} read ${fact.about ?? 'all'} of '${fact.group}' under a lease, and saw ${fact.saw.length}`;
    case 'setAside':
      return `${fact.process} has set ${fact.writes.length} writes aside`;
    case 'gaveWay':
      return `${fact.process} has given way to another history at ${(fact.when / 1000).toFixed(3)}`;
    case 'explained':
      return `${fact.process} explains '${fact.group}': ${fact.waiting.join('; ')}`;
    case 'granted':
    case 'released':
      return `${fact.process} ${fact.kind} '${fact.lock}' ${fact.fence}`;
    case 'started':
    case 'stopping':
    case 'frozen':
    case 'thawed':
      return `${fact.process} ${fact.kind}`;
  }
}

/** The deeds, the replicas that drop writes, and who wrote how much between two of those. */
function briefly(facts: readonly Fact[]): { at: number; text: string }[] {
  const lines: { at: number; text: string }[] = [];
  let writes: Fact<'wrote'>[] = [];
  for (const fact of facts) {
    if (fact.kind === 'wrote') writes.push(fact);
    if (fact.kind === 'shows' ? fact.lost.length === 0 : 'group' in fact || 'lock' in fact) continue;
    const writers = [...new Set(writes.map(({ group }) => group))].sort().map((group) => {
      const processes = writes.filter((each) => each.group === group).map(({ process }) => process);
      return `'${group}' by ${[...new Set(processes)].sort().join(' ')}`;
    });
    const [first, last] = [writes[0], writes.at(-1)];
    if (first && last) lines.push({ at: first.at, text: `writes until ${seconds(last.at)}: ${writers.join(', ')}` });
    lines.push({ at: fact.at, text: textOf(fact) });
    writes = [];
  }
  return lines;
}

const seconds = (at: number): string => (at / 1000).toFixed(3);

/** What happened, in seconds. The short form has the nodes' warnings, and ends with the first problem. */
export function timelineOf(
  { world: { facts, notes, domain }, problems }: Pick<Played, 'world' | 'problems'>,
  isFull: boolean,
): string[] {
  const logged = domain.log
    .filter((line) => isFull || /^\S+ \S+ (warn|error) /.test(line))
    .map((line) => ({
      at: parseFloat(line),
      text: `  ${line.slice(line.indexOf(' ') + 1, isFull ? undefined : lineMax)}`,
    }));
  const end = isFull ? Infinity : (problems[0]?.at ?? Infinity);
  return [
    ...notes.filter(({ isDetail }) => isFull || !isDetail),
    ...(isFull ? facts.map((fact) => ({ at: fact.at, text: textOf(fact) })) : briefly(facts)),
    ...logged,
    ...firstOfEach(problems).map((problem) => ({ at: problem.at, text: `!! ${problem.property}: ${problem.detail}` })),
  ]
    .filter(({ at }) => at <= end)
    .sort((one, other) => one.at - other.at)
    .map(({ at, text }) => `${seconds(at).padStart(8)}  ${text}`);
}
