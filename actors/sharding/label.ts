/** Turns a key into the text that logs, errors and the inspector show, with the user's option `label`. */
import { unawaited } from '../groups/host/runtime/unawaited.js';

const labelCharsMax = 80;

/**
 * Gives the text, or why there is none. A fault never holds the key, nor the label's error, which may quote the key.
 * `call` calls the label as its owner's method, so that the label keeps its `this`.
 */
export function labelled(call: () => unknown): string | { readonly fault: string } {
  try {
    const text = unawaited(call());
    if (typeof text !== 'string')
      return { fault: `label must return a string, not ${text instanceof Promise ? 'a promise' : typeof text}` };
    return shortLabel(text);
  } catch {
    return { fault: 'label has thrown' };
  }
}

/** Cuts a label, or a key that has none, to a length that fits a line. */
export function shortLabel(text: string): string {
  // a cut may leave half a surrogate pair, which no message can hold
  return (text.length > labelCharsMax ? `${text.slice(0, labelCharsMax - 1)}…` : text).toWellFormed();
}

/** A label that always gives a text: a fault of the user's function stands in brackets. */
export function guardedLabel(label: (key: string) => string): (key: string) => string {
  return function (this: unknown, key) {
    const text = labelled(() => label.call(this, key));
    return typeof text === 'string' ? text : `(${text.fault})`;
  };
}
