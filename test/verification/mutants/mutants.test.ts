/** The mutants are still changes of this core: `npm run verify -- mutants` takes minutes, that it has something to do is seen at once. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { locate } from './build.js';
import { mutants as all } from './all.js';
import { burstMutants } from './bursts.js';
import { phaseMutants } from './phases.js';
import { queryMutants } from './queries.js';
import { toolMutants } from './toolkit.js';

const withoutNumberedRule = new Set([...toolMutants, ...burstMutants, ...phaseMutants, ...queryMutants]);
const mutants = all.filter((mutant) => !withoutNumberedRule.has(mutant));

test('at least 95 % of the mutants must be found, however well the others are explained', (t) => {
  t.true(all.filter(({ survives }) => survives === undefined).length >= 0.95 * all.length);
});

// a test for each: an assertion that fails ends its test, and the other mutants are to be looked at all the same
for (const mutant of all) {
  test(`it has one place, and its new text can run there and counts its hits: ${mutant.name}`, (t) => {
    t.notThrows(() => locate(mutant));
  });
}

test('each mutant breaks a rule in docs/internals, and no two have one name', (t) => {
  const pages = ['protocol', 'transactions', 'indexes', 'unique', 'errors'].map((page) =>
    readFileSync(new URL(`../../../../docs/internals/${page}.md`, import.meta.url), 'utf8'),
  );
  const stated = new Set([...pages.join('\n').matchAll(/^- \*\*([A-Z]+\d+)\.\*\*/gm)].map(([, rule]) => rule));
  for (const { name, rule } of mutants) t.true(stated.has(rule), `${name}: rule ${rule}`);
  t.is(new Set(mutants.map(({ name }) => name)).size, mutants.length);
});

test('there is a mutant for each rule that a counterexample stands behind', (t) => {
  const broken = new Set(mutants.map(({ rule }) => rule));
  const rules = [
    ...[
      'D1',
      'D2',
      'D4',
      'D5',
      'D6',
      'D7',
      'D8',
      'D10',
      'D11',
      'D17',
      'D18',
      'D19',
      'S3',
      'S7',
      'O4',
      'O5',
      'O6',
      'O7',
      'T2',
    ],
    ...['E1', 'E2', 'E3', 'E4', 'E5', 'E6', 'E7', 'E8', 'E9', 'E10', 'E11'],
    ...['J1', 'J2', 'J3', 'J4', 'J5', 'J6', 'J7', 'J9', 'J13', 'J14'],
    ...['Q1', 'Q2', 'Q3', 'Q4', 'Q5', 'Q6', 'H1', 'H2', 'H3', 'H4', 'H5'],
    ...['K1', 'K2', 'K3', 'K4', 'K5', 'K6', 'K7', 'K9'],
    ...['P1', 'P2', 'P3', 'P4', 'P5', 'P6', 'P7', 'P8', 'P9', 'P10', 'P12', 'P13', 'P14'],
    ...['X1', 'X2', 'X3', 'X4', 'X5', 'X6', 'X7', 'X8', 'X9'],
    ...['N1', 'N2', 'N3', 'N4', 'N5', 'N6'],
    ...['M1', 'M2', 'M3', 'M4', 'M5', 'M6', 'M7', 'M8', 'M9'],
    ...['Z1', 'Z2', 'Z3', 'Z4', 'Z5', 'Z6', 'Z7', 'Z12', 'Z13'],
    ...['B1', 'B2', 'B3', 'B4', 'B5'],
    ...['I1', 'I2', 'I3', 'I4', 'I5', 'I6', 'I7', 'I8', 'I9'],
    ...['U1', 'U2', 'U3', 'U4', 'U5', 'U6'],
    ...['Y1', 'Y2', 'Y3', 'Y4', 'Y5', 'Y6', 'Y7'],
    ...['W1', 'W2', 'W3', 'W4', 'W5'],
    ...['F1', 'F2', 'F4', 'F5', 'F6', 'F7', 'F8', 'F10', 'F13'],
  ];
  for (const rule of rules) t.true(broken.has(rule), `rule ${rule}`);
});
