/**
 * `npm run verify -- explore --lease [options]`: model-checks the lease rule (see docs/internals/verification.md), for each node as the
 * reader and each kind of newcomer. Exit status 0 only if it found nothing, or with `--mutants` a counterexample for each.
 */
import { readCommandLine, understood, wholeNumber } from '../../../harness/command-line.js';
import { nameOf, names, parts, type World } from './model.js';
import { mutantWorlds, search } from './search.js';

const usage = `npm run verify -- explore --lease [options]
  --changes N          configuration changes in a run, default 2
  --requests N         requests for a lease in a run, default 1
  --length N           of a grant, in ticks, at least 2, default 2
  --any-quorum         any one vote decides, which covers verified deaths
  --mutants [WORDS]    takes out one part of the rule at a time; words choose the parts
  --help`;

const { values, positionals } = readCommandLine(
  usage,
  {
    lease: { type: 'boolean' },
    changes: { type: 'string', default: '2' },
    requests: { type: 'string', default: '1' },
    length: { type: 'string', default: '2' },
    'any-quorum': { type: 'boolean', default: false },
    mutants: { type: 'boolean', default: false },
  },
  true,
);

/** Searches a world, prints the result, and returns true if the invariant holds. */
function holdsIn(world: World, title: string): boolean {
  const began = performance.now();
  const { states, leased, excluded, counterexample } = search(world);
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  console.log(`${title}: ${states} states, ${leased} with a lease, ${excluded} after an exclusion, ${seconds} s`);
  if (counterexample === null) return true;
  console.log(`  LEASE: the reader ${nameOf(world.reader)} has a lease, and a configuration without it is chosen`);
  for (const step of counterexample) console.log(`    ${step}`);
  return false;
}

function checkRule(): boolean {
  const count = (name: 'changes' | 'requests' | 'length'): number =>
    understood(usage, () => wholeNumber(name, values[name]));
  const bounds = { changes: count('changes'), requests: count('requests'), length: Math.max(2, count('length')) };
  return (['new', 'restarted'] as const).every((newcomer) =>
    names.every((name, reader) => {
      const world = { ...bounds, reader, newcomer, isAnyQuorum: values['any-quorum'], without: null };
      return holdsIn(world, `${name} reads, n is ${newcomer}`);
    }),
  );
}

function tryMutants(): boolean {
  const chosen = mutantWorlds.filter(
    ({ without }) => positionals.length === 0 || positionals.some((word) => parts[without].includes(word)),
  );
  const survivors = chosen.filter((world) => holdsIn(world, `without "${parts[world.without]}"`));
  console.log(`${chosen.length - survivors.length} of ${chosen.length} mutants found`);
  return chosen.length > 0 && survivors.length === 0;
}

process.exitCode = (values.mutants ? tryMutants() : checkRule()) ? 0 : 1;
