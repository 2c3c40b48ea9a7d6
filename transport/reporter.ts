/**
 * A rate-limited log for failures that may come by the thousand a second, such as a full send buffer or a port scan.
 * The first failure of a kind gets a line at once. After that there is at most one line a second, with a count. So no
 * failure is lost silently.
 */
import { logKindsMax, logWindowMillis } from '../lib/limits.js';

/** Takes failures, see {@link createReporter}. */
export interface Reporter {
  /** Reports a failure of a kind. `message` and `fields` are what the line says if this failure gets one. Never calls back from inside. */
  report(kind: string, message: string, fields?: object): void;
  /** Reports nothing more. */
  close(): void;
}

/** A reporter as its owner has it. */
export interface OwnedReporter extends Reporter {
  /** Gives the failures that are held back their line now. */
  flush(): void;
}

interface Window {
  held: number;
  last: string;
  /** True if all that are held back have the text `last`. */
  areAlike: boolean;
  fields: object | undefined;
  cancel: () => void;
}

/** Sets a timer that keeps no process alive. The result cancels it. */
export type SetTimer = (millis: number, run: () => void) => () => void;

const inRealTime: SetTimer = (millis, run) => clearTimeout.bind(undefined, setTimeout(run, millis).unref());

/** A reporter that hands what gets through to `error`. `defer` says when the first failure of a kind gets there. */
export function createReporter(
  error: (error: Error, fields?: object) => void,
  defer: (task: () => void) => unknown = setImmediate,
  after: SetTimer = inRealTime,
): OwnedReporter {
  const windows = new Map<string, Window>();
  let closed = false;

  const tell = (message: string, fields: object | undefined): void => {
    if (!closed) error(new Error(message), fields);
  };

  const tellHeld = (window: Window): void => {
    const { held, last, areAlike, fields } = window;
    if (held === 0) return;
    window.held = 0;
    const count = areAlike
      ? `${held} times in the last second`
      : `${held - 1} more of this kind left out in the last second`;
    tell(held === 1 ? last : `${last} (${count})`, fields);
  };

  const windowEnds = (kind: string): void => {
    const window = windows.get(kind);
    if (window === undefined) return;
    if (window.held === 0) return void windows.delete(kind);
    tellHeld(window);
    window.cancel = after(logWindowMillis, () => windowEnds(kind));
  };

  return {
    report(kind, message, fields) {
      if (closed) return;
      if (windows.size >= logKindsMax && !windows.has(kind)) kind = 'other';
      const window = windows.get(kind);
      if (window !== undefined) {
        window.areAlike = window.held === 0 || (window.areAlike && window.last === message);
        window.held += 1;
        window.last = message;
        window.fields = fields;
        return;
      }
      const cancel = after(logWindowMillis, () => windowEnds(kind));
      windows.set(kind, { held: 0, last: message, areAlike: true, fields, cancel });
      defer(() => tell(message, fields));
    },
    flush: () => windows.forEach(tellHeld),
    close() {
      closed = true;
      for (const window of windows.values()) window.cancel();
      windows.clear();
    },
  };
}
