/** The pending sends and timers that `nact-groups disk` lists. */
import { blocksOf, prefixBytes } from '../../storage/codec/send-batch.js';
import { messageAt } from '../../storage/codec/trace-context.js';
import { decodePart } from '../../storage/codec/values.js';
import { timeUnder } from '../../groups/member/composing/hold-deadlines.js';
import type { Replica } from '../../groups/host/replica/replica.js';
import { shownRefs } from '../offline.js';
import type { Codec } from '../../storage/codec/own-codec.js';

/** A line for each pending timer, in the order in which they fire, and for each unconfirmed send. */
export function* pendingLines({ systemState }: Replica, codec: Codec): Iterable<object> {
  if (!systemState) return;
  for (const timer of systemState.timers.all().toSorted((a, b) => a.at - b.at || a.number - b.number)) {
    const { name, message } = timer;
    const at = timeUnder(false, timer.at);
    const value = codec.decode(new Uint8Array(Buffer.from(message, 'latin1')));
    yield { event: 'pending-timer', ...(at < 0 ? { delay: -1 - at } : { at }), name: name ?? null, value };
  }
  for (const [target, logs] of [...(systemState.held ?? []), ...systemState.outboxes]) {
    for (const payload of logs.flatMap(({ entries }) => blocksOf(entries))) {
      // it only keeps the number of a send that this function has not made
      if (payload.length === prefixBytes) continue;
      const value = decodePart(payload, shownRefs, messageAt(payload, prefixBytes, payload.length), payload.length);
      yield { event: 'pending-send', target, value };
    }
  }
}
