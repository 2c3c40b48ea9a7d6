/** Log entries quote keys, arguments and errors, which clients choose. Such text must not pass for an entry of its own. */

/** The characters that end a line, control a terminal or reorder text, except for the tab and the line feed. */
const controls = /(?![\t\n])[\p{Cc}\u2028\u2029\p{Bidi_Control}]/gu;
/** A line feed that is followed neither by a stack frame nor by the continuation mark `|`. */
const unmarked = /\n(?! {4}(?:at|\|) )/g;

/** Spells control characters out, and marks each further line as part of its entry. Escaping twice changes no more. */
export function escaped(text: string): string {
  return text
    .replace(controls, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replace(unmarked, '\n    | ');
}
