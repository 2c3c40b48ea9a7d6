/** A report as text: what `check` prints. */
import { properties } from './finding.js';
import type { Report } from './check.js';

/** How many contaminations the text shows. It only counts the rest. */
const contaminationsMax = 10;

/**
 * The text of a report: each property and how often its antecedent held, the violations with their events, and then
 * further remarks.
 */
export function formatReport(report: Report): string {
  const lines = [`${report.records} records of ${report.processes} processes`, ''];
  for (const property of properties) lines.push(formatProperty(report, property));
  for (const { property, sentence, events } of report.violations) {
    lines.push('', `${property}: ${sentence}`, ...events.map((event) => `  ${JSON.stringify(event)}`));
  }
  lines.push(...formatContaminations(report));
  const untraced = formatUntraced(report);
  if (untraced !== '') lines.push('', untraced);
  lines.push('', report.ok ? 'No property is violated.' : 'VIOLATED.', '');
  return lines.join('\n');
}

/** Names the processes without a trace, and says what that means. Empty if every process has one. */
export function formatUntraced({ untraced }: Report): string {
  return untraced.length === 0 ? '' : `No trace of ${untraced.join(', ')}: what these sent cannot be checked.`;
}

function formatProperty(report: Report, property: (typeof properties)[number]): string {
  const kept = report.violations.filter((violation) => violation.property === property).length;
  const violated = kept + report.omitted[property];
  const held = report.antecedents[property];
  const verdict = violated > 0 ? `VIOLATED ${violated} times` : held > 0 ? 'holds' : 'not put to the test';
  return `${property.padEnd(14)}${String(held).padStart(10)}  ${verdict}`;
}

function formatContaminations({ contaminated }: Report): string[] {
  if (contaminated.length === 0) return [];
  const title = `${contaminated.length} deliveries in another place, by processes that did not go on (no violation):`;
  const lines = ['', title];
  for (const { process, group, view, id, position, instead } of contaminated.slice(0, contaminationsMax)) {
    const others = instead === null ? 'which has another place' : `where others have ${instead}`;
    lines.push(`  ${process} in view ${view} of ${group}: ${id} at position ${position}, ${others}`);
  }
  if (contaminated.length > contaminationsMax) lines.push(`  and ${contaminated.length - contaminationsMax} more`);
  return lines;
}
