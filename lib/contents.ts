/**
 * Keeps users' data out of the log. Where the library quotes a message, a state or a value in an error or a log line, it
 * puts the quote between ‹ and ›. A caller gets the whole text. The log leaves out what stands between the marks, however
 * the text has come there: inside another error, in a stack, from another process, or from a disk.
 */

/** A text may have been cut before the closing mark. */
const marked = /‹[^›\n]*›?/g;

/** These words only say that a value is missing. */
const blanks = new Set(['undefined', 'null', 'NaN']);

/** Marks a text as users' data. The result is one line, and marking it again changes nothing. */
export function asContents(text: string): string {
  if (blanks.has(text) || /^‹[^›\n]*›$/.test(text)) return text;
  return `‹${text.replaceAll('›', '>').replace(/\n\s*/g, ' ')}›`;
}

/** The text without the data that {@link asContents} has marked. */
export function withoutContents(text: string): string {
  return text.replace(marked, '‹hidden›');
}
