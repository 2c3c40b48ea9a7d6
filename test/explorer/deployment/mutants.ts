/** The search is tried on cores that lack one rule each, in a deployment that is just large enough to miss it. */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { prepare } from '../../mutants/build.js';
import type { Mutant } from '../../mutants/list.js';

/** A mutant, and the options of the search that finds it. */
export type Sought = Mutant & { readonly options: string };

export const mutants: readonly Sought[] = [
  {
    name: 'a quorum need not be a majority of the voters',
    rule: 'Q1',
    why: 'A domain that has shrunk to two would go on with one.',
    file: 'membership/quorum.js',
    find: `among, majorityOf(votersOf(electorate)));`,
    replace: `among, hit() ? 1 : 0);`,
    options: '--faults 1',
  },
  {
    name: 'a process forgets its votes between two lives',
    rule: 'Q2',
    why: 'An excluded node could not help the last one that stays.',
    file: 'membership/former.js',
    find: `    if (former.votes)`,
    replace: `    if (former.votes && !hit())`,
    options: '--whole-boot --faults 2 --crashes 0',
  },
  {
    name: 'any majority founds the domain anew',
    rule: 'Q5',
    why: 'One of them may have forgotten what it has confirmed with a node that is cut off.',
    file: 'membership/restart/ending.js',
    find: ` - accounted < majorityOf(voters);`,
    replace: ` - accounted < majorityOf(voters) || hit();`,
    options: '--whole-boot --faults 4 --crashes 1',
  },
  {
    name: 'a process that knows a domain founds another',
    rule: 'J13',
    why: 'Two excluded nodes would begin a history beside the node that goes on.',
    file: 'membership/seeking.js',
    find: `    if (!isBound && `,
    replace: `    if ((!isBound || hit()) && `,
    options: '--minimum-nodes 2 --whole-boot --faults 3 --crashes 0',
  },
  {
    name: 'a group does not wait for its holders',
    rule: 'H1',
    why: 'It would begin without the writes of a node that is only cut off.',
    file: 'group/copies.js',
    find: `    if (holders.some((holder) => isBack(holder) || !best || !covers(domain, best, holder)))`,
    replace: `    if (holders.some((holder) => isBack(holder) || !best || !covers(domain, best, holder)) && !hit())`,
    options: '--whole-boot --faults 2 --hasty 1',
  },
  {
    name: 'a group does not resume from a copy',
    rule: 'H3',
    why: 'The state would end with the founding, although its process runs.',
    file: 'group/copies.js',
    find: `    if (best === undefined)`,
    replace: `    if (best === undefined || hit())`,
    options: '--faults 1',
  },
  {
    name: 'writes do not count when domains meet',
    rule: 'J9',
    why: 'A domain without any would replace one that has some.',
    file: 'membership/standing.js',
    find: `        isWritten: m.isWritten,`,
    replace: `        isWritten: m.isWritten && !hit(),`,
    options: '--minimum-nodes 2 --faults 2 --crashes 1 --hasty 1',
  },
  {
    name: 'a lone voter that hears nobody keeps the others from founding',
    rule: 'Q7',
    why: 'A majority that can talk would never start.',
    file: 'membership/discovery.js',
    find: ` || sightings.size === 0)`,
    replace: ` || sightings.size === 0 || hit())`,
    options: '--faults 0',
  },
];

interface Summary {
  readonly states: number;
  readonly counterexamples: readonly { readonly property: string; readonly course: string }[];
}

/** A mutant that takes so many seconds is not found. */
const patience = 20 * 60;

/** Looks for the mutants whose names contain one of the words. True if all are found. */
export function tryMutants(words: readonly string[]): boolean {
  const chosen = mutants.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
  return chosen.map(tryOne).every(Boolean);
}

function tryOne(mutant: Sought): boolean {
  const folder = prepare(mutant);
  try {
    const main = path.join(folder, 'test/explorer/deployment/main.js');
    const args = [main, '--json', '--seconds', String(patience), ...mutant.options.split(' ')];
    const { stdout } = spawnSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' });
    const { states, counterexamples } = JSON.parse(stdout) as Summary;
    const [first] = counterexamples;
    const what = first ? `${first.property} by '${first.course}'` : 'nothing';
    console.log(
      `${first ? '✔' : '✘'} ${mutant.rule.padEnd(4)} ${mutant.name}: ${what}, ${states} states, ${mutant.options}`,
    );
    return first !== undefined;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
