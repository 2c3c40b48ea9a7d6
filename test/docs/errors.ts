/** docs/reference/errors.md explains each error of the package, and docs/mistakes.md quotes the command line's answers. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import ts from 'typescript';
import { exportsOf, readPackage } from './package-source.js';
import { sectionsOf } from './tables.js';

const root = new URL('../../../', import.meta.url);
const guide = readFileSync(new URL('docs/reference/errors.md', root), 'utf8');
const rows = sectionsOf(guide).flatMap((section) => section.rows);

/** The classes of errors that the package exports, with the names of their properties. */
function readErrors(): ReadonlyMap<string, readonly string[]> {
  const source = readPackage();
  const found = new Map<string, readonly string[]>();
  for (const [name, symbol] of exportsOf(source)) {
    if (!(symbol.flags & ts.SymbolFlags.Class)) continue;
    const properties = source.checker
      .getDeclaredTypeOfSymbol(symbol)
      .getProperties()
      .map((property) => property.name);
    if (properties.includes('stack')) found.set(name, properties);
  }
  return found;
}

const errors = readErrors();

test('each error has a row with its cause and its remedy, and no row is about an error that does not exist', (t) => {
  t.true(errors.size > 20);
  const explained = rows.filter(({ cells }) => cells.length === 2).flatMap(({ names }) => names);
  t.deepEqual(explained.toSorted(), [...errors.keys()].toSorted());
  for (const { names, cells } of rows) t.false(cells.includes(''), `${names.join()}: a cell is empty`);
});

test('the fields that say whether a message may be repeated exist', (t) => {
  const [section] = sectionsOf(guide).filter(({ rows: [first] }) => first?.cells.length === 1);
  t.true(section !== undefined && section.rows.length > 2);
  for (const { names, cells } of section?.rows ?? []) {
    const field = cells[0]?.replaceAll('`', '') ?? '';
    for (const name of names) t.true(errors.get(name)?.includes(field), `${name} has no field ${field}`);
  }
});

test('the command line gives the answers that the guide shows', (t) => {
  const details = readFileSync(new URL('docs/mistakes.md', root), 'utf8');
  const [mistakes] = sectionsOf(details.slice(details.indexOf('## At the command line')));
  const answers = mistakes?.rows ?? [];
  t.true(answers.length > 3);
  const cwd = mkdtempSync(path.join(tmpdir(), 'nact-groups-errors-'));
  t.teardown(() => rmSync(cwd, { recursive: true }));
  const cli = fileURLToPath(new URL('dist/package/actors/operations/cli/cli.js', root));
  for (const { names, cells } of answers) {
    const [command = ''] = names;
    const [answer = '', status = ''] = cells;
    const { stderr, status: actual } = spawnSync(process.execPath, [cli, ...command.split(' ')], {
      cwd,
      encoding: 'utf8',
      input: '',
      timeout: 60_000,
    });
    t.true(stderr.includes(answer.replaceAll('`', '')), `${command}: ${stderr}`);
    t.is(String(actual), status, command);
  }
});
