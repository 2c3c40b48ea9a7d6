/**
 * Reads the pages of a system state as releases 0.3.0 to 0.6.0 have stored them: see member/composing/system-pages.ts.
 * Release 0.3.0 refused a kind of page that it did not know, and ignored further cells, so later releases disguised theirs.
 */

const timersKind = 5;
/** Precedents had the kind 8, which they shared with the page of a version. */
const precedentsKinds = { old: 8, today: 11 };

/** A page in today's form, which is `[kind, rows]`. Anything else comes back as it is. */
export function plainPage(page: unknown): unknown {
  if (!Array.isArray(page)) return page;
  // a later kind stood behind an empty page
  const [kind, rows] = (page as unknown[]).slice(-2);
  if (kind === timersKind && Array.isArray(rows)) return [kind, rows.map(plainTimer)];
  return [kind === precedentsKinds.old ? precedentsKinds.today : kind, rows];
}

/** A repeating timer had the pair of its name and its period in the place of its name. */
function plainTimer(row: unknown): unknown {
  if (!Array.isArray(row) || !Array.isArray(row[2])) return row;
  const [at, number, [name, every], message] = row as [unknown, unknown, unknown[], unknown];
  return [at, number, name, message, every];
}
