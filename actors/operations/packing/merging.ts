/**
 * The reverse of a split: the group of a range's first shard takes the others as parts. It keeps its history and its epoch.
 *
 * Invariant: no shard's stamps, time or terms go back.
 */
import { must } from '../../../lib/assert.js';
import { addCounter, addFailed, FailedMessages } from '../../groups/host/replica/system-state.js';
import { commitSend } from '../../groups/member/composing/effects.js';
import { tagOf } from '../../groups/queues/send-log.js';
import { PendingTimer } from '../../groups/queues/timers.js';
import { withRange } from '../../sharding/shard/splitting.js';
import type { KeyedMessage, Part } from '../../sharding/shard/state.js';
import { addTimer, nameInShard, type TimerIndex } from '../../sharding/shard/timers.js';
import type { Replayed } from './replaying.js';
import type { Owed } from './targets.js';

/** A group that grows by one shard after the other. */
export class Merger {
  readonly #others: Part[] = [];
  /** The position that counts as the cause of the last send. Each gets its own, so that a marker can list any few. */
  #cause: number;

  constructor(private readonly group: Replayed) {
    this.#cause = group.cursor.position;
  }

  /** Takes the next shard. What that owes becomes the group's latest sends. */
  add(shard: Replayed, owed: readonly Owed[]): void {
    const { member, cursor, state, systemState } = this.group;
    const { actors, shared, term, lastStamp, isWritten, history } = shard.state;
    const timers = this.#takeTimers(shard);
    const part = this.#others.push({
      actors,
      timers,
      ...(shared !== undefined && { shared }),
      ...(history && { firstEpoch: history.origin }),
    });
    cursor.time = Math.max(cursor.time, shard.cursor.time);
    state.lastStamp = Math.max(state.lastStamp, lastStamp);
    state.isWritten ||= isWritten;
    if (term && term.id > (state.term?.id ?? 0)) state.term = term;
    for (const counter of [...shard.systemState.counters.values()].flat())
      addCounter(systemState, { ...counter, part });
    for (const { target, message } of owed) commitSend(member, target, message, tagOf(++this.#cause, 0));
    this.#takeFailed(shard.member.replica.failed, part);
  }

  /** The packed group. It forgets the sources that have become parts, which never repeat a send. */
  end(absorbed: ReadonlySet<string>): Replayed {
    const { state, systemState } = this.group;
    Object.assign(state, { others: this.#others });
    state.history = withRange(must(state.history, 'the history of a replayed shard'), state);
    systemState.width = 1 + this.#others.length;
    systemState.cursors.clear();
    for (const [key, counters] of systemState.counters)
      if (counters.every(({ source }) => absorbed.has(source))) systemState.counters.delete(key);
    return this.group;
  }

  /** Each shard has counted its timers from 1, so these move behind those of the group. Returns their index. */
  #takeTimers(shard: Replayed): TimerIndex {
    const { member, state, systemState } = this.group;
    const { timers } = systemState;
    const index: TimerIndex = new Map();
    for (const { at, number, message, every } of shard.systemState.timers.all()) {
      const [key, given, old = ''] = member.codec.decode(
        new Uint8Array(Buffer.from(message, 'latin1')),
      ) as KeyedMessage;
      const name = typeof old === 'number' ? state.lastTimer + old : old;
      const renamed = Buffer.from(member.codec.encode([key, given, name])).toString('latin1');
      timers.add(new PendingTimer(at, timers.made + number, nameInShard(key, name), renamed, every));
      addTimer(index, key, name);
    }
    timers.made += shard.systemState.timers.made;
    state.lastTimer += shard.state.lastTimer;
    return index;
  }

  /** An id is unique only in its shard. */
  #takeFailed(theirs: FailedMessages | undefined, part: number): void {
    if (!theirs) return;
    const { replica } = this.group.member;
    replica.failed ??= new FailedMessages();
    replica.failed.dropped += theirs.dropped;
    for (const [id, ...rest] of theirs.messages.values()) addFailed(replica.failed, [`${id}-${part}`, ...rest]);
  }
}
