/** Shows a test's author the retries of objects' methods that may have gone wrong. Nobody reads the log of a test that passes. */

/** A process prints so many, each once. */
const shownMax = 10;
const shown = new Set<string>();

/** Prints a warning of a node, if it is about such a retry. The method may be right, so the test goes on. */
export function reportDoubtfulRetry(warning: string): void {
  if (!/has run the step|during the step/.test(warning)) return;
  const withoutKeys = warning.replace(/\.of\('.*?'\)/g, '');
  if (shown.has(withoutKeys) || shown.size >= shownMax) return;
  shown.add(withoutKeys);
  process.emitWarning(warning, 'RetryWarning');
}
