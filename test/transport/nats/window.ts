/** Tests of a stream's window, on paths whose times are worked out. */
import test from 'ava';
import { StreamWindow } from '../../../transport/nats/stream-window.js';

const chunkBytes = 60_000;

/** Sends 30 MB. Returns the longest queue in milliseconds, and the bytes that are under way at the end. */
function pour(bytesPerMilli: number, roundTrip: number, idleShare = 1): { queue: number; bytes: number } {
  const window = new StreamWindow();
  const confirmations: number[] = [];
  let [at, freeAt, queue] = [0, 0, 0];
  while (window.taken < 30e6) {
    while (window.isOpen) {
      window.send(chunkBytes, { at, idle: at * idleShare });
      freeAt = Math.max(at, freeAt) + chunkBytes / bytesPerMilli;
      confirmations.push(freeAt + roundTrip);
    }
    queue = Math.max(queue, freeAt - at);
    at = confirmations.shift()!;
    window.confirm(window.taken + chunkBytes, { at, idle: at * idleShare });
  }
  return { queue, bytes: window.sent - window.taken };
}

test('a window keeps the queue of a narrow path short, and opens on a long path and in a busy process', (t) => {
  t.true(pour(1000, 1).queue < 700);
  t.true(pour(100_000, 600).bytes > 4e6);
  t.true(pour(1000, 1, 0).bytes > 4e6);
});
