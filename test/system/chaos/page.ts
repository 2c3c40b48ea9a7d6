/**
 * The figures of a run in docs/internals/verification.md: the scenarios that readers ask about, and what all of them came to.
 * The command itself prints every scenario.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Tally } from './black-box/series.js';
import { inMB, inWords, type Row } from './play.js';

const [begin, finish] = ['<!-- the table, by npm run verify -- chaos --write -->', '<!-- end of the table -->'];
const shown = new Map([
  ['kill', 'one of five processes is killed'],
  ['all-but-one', 'all but one of four processes on a machine are killed at once'],
  ['terminated', 'one of five processes leaves'],
  ['paused', 'a process stands still for 0.4 s, and stays a member'],
  ['stopped', 'a process stands still until it is excluded, then comes back'],
  ['partition-3-2', 'three hosts are cut off from two'],
  ['loss', 'one packet in twenty is lost everywhere'],
  ['eaten', 'a path loses some kinds of packets, or all'],
  ['tcp-kill', 'over TCP, one of five processes is killed'],
]);

function summaryOf(rows: readonly Row[], tallies: readonly Tally[], machine: string): string {
  const lines = rows.flatMap(({ scenario, silence }) => {
    const fault = shown.get(scenario.name);
    return fault === undefined ? [] : [`| ${scenario.name} | ${fault} | ${inWords(silence)} |`];
  });
  const times = rows.reduce((sum, row) => sum + row.times, 0);
  const violations = rows.reduce((sum, row) => sum + row.violations.length, 0);
  const total = (count: (tally: Tally) => number): number => tallies.reduce((sum, tally) => sum + count(tally), 0);
  const memory = inMB(Math.max(...rows.map((row) => row.memory)));
  return [
    '| scenario | fault | silence, ms: median / longest |',
    '|---|---|---|',
    ...lines,
    '',
    `All ${rows.length} scenarios: ${times} faults, ${violations} violations, at most ${memory} a process.`,
    `The black box: ${total(({ runs }) => runs)} runs, ${total(({ writes }) => writes)} confirmed writes, ` +
      `${total((tally) => tally.violations.length)} violations.`,
    machine,
  ].join('\n');
}

/** Writes the figures between the two marks of the page. */
export function writePage(page: string, rows: readonly Row[], tallies: readonly Tally[], machine: string): void {
  const text = readFileSync(page, 'utf8');
  const [before, rest] = text.split(begin);
  const after = rest?.split(finish)[1];
  if (before === undefined || after === undefined) throw new Error(`${page} lacks '${begin}' or '${finish}'`);
  writeFileSync(page, `${before}${begin}\n\n${summaryOf(rows, tallies, machine)}\n\n${finish}${after}`);
}
