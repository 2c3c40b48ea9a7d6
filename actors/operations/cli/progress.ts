/** Progress on standard error: a bar that disappears at the end. Without a terminal only lines of text are written. */
import { SingleBar } from 'cli-progress';
import { atExit } from './signals.js';

/** A running display of progress. */
export interface Progress {
  /** Sets how much is done. `note` stands beside the bar. */
  readonly to: (done: number, note?: string) => void;
  /** Writes a line above the bar, to the bar's stream or to `out`. */
  readonly say: (line: string, out?: ProgressStream) => void;
  /** Removes the bar. */
  readonly close: () => void;
}

/** A stream that may be a terminal. */
export type ProgressStream = Pick<NodeJS.WriteStream, 'write'> & { readonly isTTY?: boolean };

/** A display that writes only the lines of text. */
export function withoutBar(stream: ProgressStream): Progress {
  return { to: () => undefined, say: (line, out = stream) => void out.write(`${line}\n`), close: () => undefined };
}

/** Opens a display for `total` parts; `format` is a format of cli-progress. */
export function openProgress(
  total: number,
  stream: ProgressStream = process.stderr,
  format = '{bar} {value}/{total} {eta_formatted} {note}',
): Progress {
  if (stream.isTTY !== true) return withoutBar(stream);
  const bar = new SingleBar({
    format,
    stream: stream as NodeJS.WriteStream,
    barsize: 24,
    hideCursor: true,
    clearOnComplete: true,
    etaBuffer: 50,
    formatTime: spellSeconds,
    // after a line of text the bar is drawn again, even if it looks as before
    forceRedraw: true,
  });
  // the bar hides the cursor and switches off line wrapping: restore both if the process ends early
  const forget = atExit(['SIGINT', 'SIGTERM'], () => stream.write('\r\u001b[K\u001b[?25h\u001b[?7h'));
  bar.start(total, 0, { note: '' });
  return {
    to: (done, note = '') => bar.update(done, { note }),
    say: (line, out = stream) => {
      // the terminal cuts off the bar at its edge, but must wrap this line
      stream.write('\r\u001b[K\u001b[?7h');
      out.write(`${line}\n`);
      stream.write('\u001b[?7l');
      bar.render();
    },
    close: () => {
      // the bar returns to the saved position of the cursor when it ends: save the present one, as lines were written
      // since
      stream.write('\u001b7');
      bar.stop();
      forget();
    },
  };
}

/** The time left; empty while it is unknown. */
function spellSeconds(left: number): string {
  if (!Number.isFinite(left)) return '';
  return left < 60 ? `${left} s` : `${Math.floor(left / 60)} min ${left % 60} s`;
}
