/** docs/reference/options.md names each option of the package, with the default that the code has. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { computed, readOptions, type Constant, type Option, type Options } from './option-types.js';
import { readPackage } from './package-source.js';
import { sectionsOf, type Section } from './tables.js';

const root = new URL('../../../', import.meta.url);
const guide = readFileSync(new URL('docs/reference/options.md', root), 'utf8');

const units: Readonly<Record<string, number>> = { '': 1, KiB: 1024, MiB: 1024 * 1024 };

/** The constant that a cell gives as the default; undefined if it describes one in words. */
function constantIn(cell: string): Constant | undefined {
  const text = cell.replace(/^`([^`]*)`$/, '$1');
  if (text === 'true' || text === 'false') return text === 'true';
  const [, quoted] = /^'(.*)'$/.exec(text) ?? [];
  if (quoted !== undefined) return quoted;
  const [, digits, unit = ''] = /^(\d[\d,.]*)(?: (KiB|MiB))?$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits.replaceAll(',', '')) * (units[unit] ?? NaN);
}

/** What is wrong with the default in a cell, or null. */
function faultOf(cell: string, { isRequired, defaults }: Option): string | null {
  if (isRequired || cell === 'required') return isRequired === (cell === 'required') ? null : 'required or not';
  const said = constantIn(cell);
  // words may describe any default but a single constant
  const isRight = said === undefined ? defaults.size !== 1 || defaults.has(computed) : defaults.has(said);
  return isRight ? null : `the default is ${[...defaults].map(String).join(' or ') || 'none'}, not ${cell}`;
}

/** What the tables of a guide say wrongly about the options of functions, and what they leave out. */
function faultsOf(sections: readonly Section[], known: ReadonlyMap<string, Options>): string[] {
  const faults: string[] = [];
  for (const [owner, options] of known) {
    const rows = sections.filter(({ names }) => names.includes(owner)).flatMap((section) => section.rows);
    const named = rows.flatMap(({ names }) => names);
    for (const [name, option] of options) {
      const row = rows.find(({ names }) => names.includes(name));
      const fault = row && faultOf(row.cells[0] ?? '', option);
      if (fault) faults.push(`${name} of ${owner}: ${fault}`);
      // an object of options needs no row beside those of its own
      if (!row && !named.some((each) => each.startsWith(`${name}.`))) faults.push(`${name} of ${owner} is missing`);
    }
  }
  for (const { names: owners, rows } of sections) {
    const options = owners.flatMap((owner) => [...(known.get(owner)?.keys() ?? [])]);
    if (options.length === 0) continue;
    for (const name of rows.flatMap(({ names }) => names)) {
      if (!options.includes(name)) faults.push(`${name} of ${owners.join(', ')} does not exist`);
    }
  }
  return faults;
}

const options = readOptions(readPackage());
const sections = sectionsOf(guide);

test('each option of a function is in the guide, with its default, and no other', (t) => {
  t.true(options.size > 10);
  t.deepEqual(faultsOf(sections, options), []);
});

test('an option that is missing, has another default, or exists no more is found', (t) => {
  const changed = (from: RegExp | string, to: string) => faultsOf(sectionsOf(guide.replace(from, to)), options);
  t.deepEqual(changed(/^\| `rejoin`.*\n/m, ''), ['rejoin of groups is missing']);
  t.deepEqual(changed('| `detector.heartbeat` | 100 |', '| `detector.heartbeat` | 200 |'), [
    'detector.heartbeat of groups: the default is 100, not 200',
  ]);
  t.deepEqual(changed('| `limits.queueBytesMax` | 64 MiB |', '| `limits.queueBytesMax` | some |'), [
    'limits.queueBytesMax of groups: the default is 67108864, not some',
  ]);
  t.deepEqual(changed('| `rejoin` |', '| `rejoin`, `retry` |'), ['retry of groups does not exist']);
  t.deepEqual(changed('| `domain` | required |', '| `domain` | none |'), ['domain of groups: required or not']);
});

/** The flags of a node that are no options. */
const ownFlags = ['--group', '--json', '--help'];

test('a flag of the command line has the name of its option, or the guide says which option it sets', (t) => {
  const cli = fileURLToPath(new URL('dist/package/actors/operations/cli/cli.js', root));
  const { stdout } = spawnSync(process.execPath, [cli, 'member', '--help'], { encoding: 'utf8' });
  const flags = [...stdout.matchAll(/^ {2}(?:-\w, )?(--[\w-]+)/gm)].map(([, flag = '']) => flag);
  t.true(flags.length > 10);
  const named = new Set(
    ['groups', 'udpMulticast', 'tcp', 'nats'].flatMap((owner) => [...(options.get(owner)?.keys() ?? [])]),
  );
  const explained = sections.flatMap(({ rows }) => rows.flatMap(({ names }) => names));
  const optionOf = (flag: string) => flag.slice(2).replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
  t.deepEqual(
    flags.filter((flag) => !named.has(optionOf(flag)) && !explained.includes(flag) && !ownFlags.includes(flag)),
    [],
  );
});
