/**
 * Reads traces for the inspector's page. The page and the program that serves it use the same code, so the program can
 * refuse a trace that the page could not show.
 */
import type { Traced } from '../../../lib/trace/format.js';
import { formatParseError, parseTraces } from './parse.js';

/** The largest trace that the page shows. A larger one is for the command line: a browser would stall. */
const bytesMax = 64 * 1024 * 1024;

/** A trace's name and text. */
export interface TraceText {
  readonly file: string;
  readonly text: string;
}

/** The records of the traces, or why there is nothing to show. */
export function readShown(
  traces: readonly TraceText[],
): { readonly ok: true; readonly records: readonly Traced[] } | { readonly ok: false; readonly why: string } {
  const bytes = traces.reduce((sum, { text }) => sum + text.length, 0);
  if (bytes > bytesMax) {
    const size = Math.round(bytes / 1e6);
    return { ok: false, why: `These traces have ${size} MB, too many for a browser: nact-groups check reads them.` };
  }
  const parsed = parseTraces(traces);
  if (!parsed.ok) return { ok: false, why: formatParseError(parsed.error) };
  if (parsed.records.length === 0) return { ok: false, why: 'There are no records in it.' };
  return parsed;
}
