/** The progress of state transfers, and of recovery from disk, on a terminal. */
import type { TransferProgress } from '../../groups/api/index.js';
import type { ProgressStream } from './progress.js';

const oneDigit = new Intl.NumberFormat('en', { minimumFractionDigits: 1, maximumFractionDigits: 1 });
/** Time between two updates of a transfer's line, in milliseconds. */
const transferMillis = 100;

/**
 * Shows the size, rate and duration of state transfers, in one line that is written over, and only on a terminal. The
 * total size is unknown until the end, because the state is encoded while it is sent.
 */
export function openTransfers(stream: ProgressStream = process.stderr): (told: TransferProgress, self: string) => void {
  if (stream.isTTY !== true) return () => undefined;
  const begun = new Map<string, number>();
  let shownAt = -Infinity;
  return ({ from, to, bytes, done }, self) => {
    const now = performance.now();
    const transfer = `${from} ${to}`;
    const since = begun.get(transfer) ?? now;
    if (done) begun.delete(transfer);
    else begun.set(transfer, since);
    if (!done && now - shownAt < transferMillis) return;
    shownAt = now;
    const what = from === to ? 'state from disk' : to === self ? `state from ${from}` : `state for ${to}`;
    const [size, seconds] = [bytes / 1e6, (now - since) / 1000];
    const pace = seconds > 0 ? `, ${oneDigit.format(size / seconds)} MB/s, ${oneDigit.format(seconds)} s` : '';
    stream.write(`\r\u001b[K${what}: ${oneDigit.format(size)} MB${pace}${done ? ': complete\n' : ''}`);
  };
}
