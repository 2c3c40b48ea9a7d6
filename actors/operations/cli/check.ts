/** `nact-groups check`: checks traces against the properties of virtual synchrony. */
import { check } from '../checker/check.js';
import type { Property } from '../checker/finding.js';
import { formatReport } from '../checker/report.js';
import { printEvent } from './output.js';
import { readTraces } from './trace-files.js';

/** Options of the command. */
interface CheckCommand {
  readonly quiesced?: boolean;
  readonly oneMachine?: boolean;
  readonly json?: boolean;
  /** Properties that the traces must put to the test; the check fails if they do not. */
  readonly expect?: readonly Property[];
}

/** Checks the traces, prints a report, and sets the exit status. Throws if a file is no readable trace, or all are empty. */
export function runCheck(files: readonly string[], options: CheckCommand): void {
  const { records, growing, later } = readTraces(files);
  if (records.length === 0) throw new Error(`nothing to check: ${files.join(', ')} has no records`);
  const { quiesced = false, expect, oneMachine: oneClock } = options;
  const report = check(records, { quiesced, expect, oneClock });
  if (growing.length > 0 && !options.json) {
    process.stdout.write(
      `still being written: ${growing.join(', ')}\n` +
        `checked as of the start of reading; ${later} later records are left out\n\n`,
    );
  }
  printEvent(options.json, formatReport(report).trimEnd(), { ...report, growing, later });
  process.exitCode = report.ok ? 0 : 1;
}
