/** The mutants still fit the sources, and the runner counts only a real failure as a find. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { mutants } from './all.js';
import { compile, type Mutant, root } from './mutant.js';
import { judge, parseReport } from './trial.js';

/** The codes of the rules in docs/internals, and the pages of the manual. */
function statedRules(): Set<string> {
  const internals = path.join(root, 'docs/internals');
  const codes = readdirSync(internals, { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md'))
    .flatMap((page) => readFileSync(path.join(internals, page), 'utf8').match(/(?<=^- \*\*)[A-Z]+\d+(?=\.)/gm) ?? []);
  return new Set([...codes, ...readdirSync(path.join(root, 'docs'))]);
}

test('each mutant has a name of its own, a stated rule, a test file, and a text that occurs once', (t) => {
  const rules = statedRules();
  const faults: string[] = [];
  for (const mutant of mutants) {
    const { name, rule } = mutant;
    if (mutants.find((each) => each.name === name) !== mutant) faults.push(`two mutants are called '${name}'`);
    if (!rules.has(rule)) faults.push(`mutant '${name}': the docs state no rule ${rule}`);
    if (!mutant.test.endsWith('.test.ts') || !existsSync(path.join(root, mutant.test)))
      faults.push(`mutant '${name}': there is no test file ${mutant.test}`);
    try {
      compile(mutant);
    } catch (error) {
      faults.push((error as Error).message);
    }
  }
  t.deepEqual(faults, []);
});

test('a mutant is refused if its text is missing or ambiguous, or if its change does not compile', (t) => {
  const mutant = mutants[0] as Mutant;
  t.throws(() => compile({ ...mutant, find: 'no such text' }), { message: /occurs 0 times/ });
  t.throws(() => compile({ ...mutant, find: 'const' }), { message: /occurs \d+ times/ });
  t.throws(() => compile({ ...mutant, replace: '} ) {' }), { message: /with the mutant/ });
});

const passes = 'TAP version 13\nok 1 - it holds\n\n1..1\n';
const fails = (title: string, details: string): string =>
  `not ok 1 - ${title}\n# a log\n  ---\n\n    ${details}\n  ...\n`;
const asserts = fails('it holds', 'name: AssertionError');
const verdictOf = (without: string, mutated: string) => judge(parseReport(without), parseReport(mutated));

test('a test finds a mutant if it passes without it and fails with it', (t) => {
  t.deepEqual(verdictOf(passes, asserts), { isFound: true, detail: 'it holds' });
  t.like(verdictOf(passes, passes), { isFound: false, detail: 'its test passes' });
  t.like(verdictOf(asserts, asserts), { isFound: false, detail: 'this fails without the mutant: it holds' });
  t.like(verdictOf('ok 1 - it holds # SKIP\n', asserts), { isFound: false, detail: 'no test with that title has run' });
});

test('code that does not load, cannot run or hangs is no find', (t) => {
  t.false(verdictOf(passes, fails('Error: Cannot find module', 'name: Error')).isFound);
  t.false(verdictOf(passes, fails('it holds', 'ReferenceError: old is not defined')).isFound);
  t.false(verdictOf(passes, fails('it holds', 'message: Test timeout exceeded')).isFound);
  t.false(verdictOf(passes, '').isFound);
});
