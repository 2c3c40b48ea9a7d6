/**
 * The donor's side of a state transfer: makes a snapshot of the state and sends it chunk by chunk.
 *
 * A snapshot has the state from before the view in which the joiner joins. The joiner calls its own `onView` for that
 * view after it has the state.
 *
 * Some snapshots are immutable: what the user's `snapshot` returned, or a state whose function returns a new one for
 * each message. The donor encodes these while the actor goes on, each chunk when the joiner needs it. If the function
 * may change its state in place, the donor first encodes the whole state, some milliseconds at a time, and the actor
 * waits for that. The event loop goes on, so the node keeps sending heartbeats, and multicasts still reach all other
 * members.
 *
 * If a state cannot be sent, only the joiner suffers: it learns the reason and leaves. If the donor left instead, each
 * donor in turn would leave, and the state would be lost with the last one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { must } from '../../../../lib/assert.js';
import type { TransferToken } from '../../../../lib/events.js';
import { isGone } from '../../../../lib/member-phase.js';
import { isVolatile } from '../../../../lib/membership/roster.js';
import {
  refusalOf,
  type SnapshotChunk,
  snapshotEncoder,
  type SnapshotEncoder,
  stateEncoder,
} from '../../../storage/codec/snapshot.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { purgesFirst } from '../../host/node-parts/shard-route.js';
import { noteOf } from '../../host/registry.js';
import { Budget, nextRound } from '../../host/runtime/run-loop.js';
import { withHeads } from './head.js';
import { reportProgress } from './joiner.js';
import { watchSnapshot } from './state-checks.js';

/** The log reports a copy for which the actor had to wait longer than this, in milliseconds. */
const noticeMillis = 50;
/** In development, a state that is said to be immutable is compared again after this time, in milliseconds. */
const checkMillis = 500;

function keyOf(token: TransferToken): string {
  return `${token.view}/${token.joiner}`;
}

/**
 * Makes a snapshot of the current state for each joiner and sends the first chunks. If this returns a promise, the
 * state must not change until it has resolved.
 */
export function startSnapshots(member: LocalMember, tokens: readonly TransferToken[]): Promise<void> | undefined {
  const wanted = tokens.filter((token) => isWanted(member, token));
  if (wanted.length === 0) return undefined;
  const { snapshot } = member.behavior;
  if (!snapshot && member.settings.kind === 'replicated' && isCopied(member)) return copy(member, wanted);
  for (const token of wanted) start(member, token, withHeads(member, refusing(member, encoderOf(member))));
  return undefined;
}

function encoderOf(member: LocalMember): SnapshotEncoder {
  const { settings, behavior, host } = member;
  const { state } = member.replica;
  // a plain member sends no state
  if (settings.kind === 'plain') return stateEncoder(undefined, host.refs);
  if (!behavior.snapshot) return stateEncoder(state, host.refs);
  try {
    return snapshotEncoder(behavior.snapshot(state), host.refs);
  } catch (error) {
    return replaying([refuse(member, error)]);
  }
}

/** Gives out chunks that were encoded in advance. */
function replaying(chunks: readonly SnapshotChunk[]): SnapshotEncoder {
  let taken = 0;
  return { next: () => must(chunks[taken++], 'a chunk before the last'), cancel: () => undefined };
}

/** Turns an error of the encoder into a last chunk with the reason. */
export function refusing(member: LocalMember, encoder: SnapshotEncoder): SnapshotEncoder {
  let isCancelled = false;
  const failed = (error: unknown) => (isCancelled ? refusalOf('') : refuse(member, error));
  return {
    next() {
      try {
        const next = encoder.next();
        return next instanceof Promise ? next.catch(failed) : next;
      } catch (error) {
        return failed(error);
      }
    },
    cancel() {
      isCancelled = true;
      encoder.cancel();
    },
  };
}

/** The last chunk for a joiner that cannot get the state. It holds the reason. */
function refuse(member: LocalMember, error: unknown): SnapshotChunk {
  if (member.host.shards.routes.get(member.group)?.purge()) return refusalOf(purgesFirst);
  const what = `the state of '${member.group}' cannot be sent, so nodes that want to join are turned away: ${summaryOf(error)}`;
  noteOf(member, 'error', 'snapshot', what);
  return refusalOf(summaryOf(error));
}

/** At the bootstrap of a group, logs an error if its initial state cannot be sent, before any node tries to join. */
export function tryState(member: LocalMember): void {
  const { behavior, replica, host, log, group } = member;
  if (behavior.snapshot) return watchSnapshot(member);
  try {
    stateEncoder(replica.state, host.refs).next();
  } catch (error) {
    log.error(
      `nobody will be able to join '${group}', as its initial state cannot be sent: ${summaryOf(error)}. Give the actor a 'snapshot' and a ` +
        `'restore', or keep plain values`,
    );
  }
}

/** False if the transfer ended before the actor came to it. */
function isWanted(member: LocalMember, token: TransferToken): boolean {
  return !member.transfers.outgoing.delete(keyOf(token));
}

/**
 * True if the state is copied before it is sent. With `immutable` it need not be copied. In development it is copied
 * all the same, to check that the function has not changed anything inside the state.
 */
function isCopied({ behavior }: LocalMember): boolean {
  return behavior.immutable !== true || process.env['NODE_ENV'] === 'development';
}

/** Encodes the whole state once, for all joiners. */
function copy(member: LocalMember, tokens: readonly TransferToken[]): Promise<void> | undefined {
  const { host } = member;
  const { runtime } = host;
  const { state } = member.replica;
  const encoder = stateEncoder(state, host.refs);
  const chunks: SnapshotChunk[] = [];
  const from = runtime.now();
  let isWhole = true;
  const encode = () => {
    host.life.departure.noteProgress();
    const budget = new Budget(runtime.scheduler);
    try {
      do chunks.push(encoder.next());
      while (!chunks.at(-1)?.last && !budget.isSpent);
    } catch (error) {
      isWhole = false;
      chunks.push(refuse(member, error));
    }
    return chunks.at(-1)?.last === true;
  };
  const send = () => {
    for (const token of tokens) if (isWanted(member, token)) start(member, token, withHeads(member, replaying(chunks)));
    if (member.behavior.immutable && isWhole) void checkUnchanged(member, state, chunks);
  };
  if (encode()) {
    send();
    return undefined;
  }
  return (async () => {
    do await nextRound(runtime.scheduler);
    while (!isGone(member) && !encode());
    noticeCopy(member, tokens, runtime.now() - from, chunks);
    send();
  })();
}

/**
 * Encodes a state that is said to be immutable once more, a while later. The log reports an error if it has changed.
 */
async function checkUnchanged(member: LocalMember, state: unknown, before: readonly SnapshotChunk[]): Promise<void> {
  await sleep(checkMillis, undefined, { ref: false });
  const encoder = stateEncoder(state, member.host.refs);
  for (const { chunk, last } of before) {
    const now = encoder.next();
    if (now.last !== last || Buffer.compare(now.chunk, chunk) !== 0) {
      member.log.error(
        `the state of '${member.group}' was changed in place, though its props say 'immutable: true': joiners can get a ` +
          `wrong state. Let its function return a new state, with new objects for all parts that change, or set 'immutable: false'`,
      );
      return;
    }
    await nextRound(member.host.runtime.scheduler);
  }
}

/** Tells the user once that the actor had to wait for a copy, and how to avoid that. */
function noticeCopy(
  member: LocalMember,
  tokens: readonly TransferToken[],
  millis: number,
  chunks: readonly SnapshotChunk[],
): void {
  // with a single chunk the time has gone elsewhere
  if (millis < noticeMillis || member.transfers.isCopyReported || chunks.length === 1) return;
  member.transfers.isCopyReported = true;
  const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
  member.log.warn(
    `the actor of '${member.group}' waited ${millis.toFixed(0)} ms while its state (${(bytes / 1e6).toFixed(1)} MB) was ` +
      `copied for ${tokens.map(({ joiner }) => joiner).join(', ')}. If its function never changes a state in place, set ` +
      `'immutable: true'; otherwise a 'snapshot' function may be quicker`,
  );
}

/** Begins a transfer. Its header and its state are from the same position, since nothing is applied during a copy. */
function start(member: LocalMember, token: TransferToken, encoder: SnapshotEncoder): void {
  member.transfers.outgoing.set(keyOf(token), { encoder, bytes: 0 });
  continueSnapshot(member, token);
}

/**
 * Sends a joiner a log suffix or stored rows in place of a snapshot: see durable/catching-up.ts and
 * durable/row-transfer.ts.
 */
export function startInstead(member: LocalMember, token: TransferToken, encoder: () => SnapshotEncoder): void {
  if (isWanted(member, token)) start(member, token, encoder());
}

/** Sends the next chunk. */
export function continueSnapshot(member: LocalMember, token: TransferToken): void {
  const outgoing = member.transfers.outgoing.get(keyOf(token));
  if (!outgoing) return;
  const { host, group, settings } = member;
  const send = ({ chunk, last }: SnapshotChunk): void => {
    if (member.transfers.outgoing.get(keyOf(token)) !== outgoing) return;
    outgoing.bytes += chunk.length;
    const awaitsRestore = last && isVolatile(settings);
    tell(host, { kind: 'snapshot', group, token, chunk, last, awaitsRestore });
    if (settings.kind === 'replicated') reportProgress(member, token, outgoing.bytes, last);
  };
  const next = outgoing.encoder.next();
  if (next instanceof Promise) void next.then(send);
  else send(next);
}

/** Called when the joiner needs nothing more from this donor, perhaps before the donor has begun. */
export function endSnapshot(member: LocalMember, token: TransferToken): void {
  const key = keyOf(token);
  const outgoing = member.transfers.outgoing.get(key);
  if (member.transfers.outgoing.delete(key)) outgoing?.encoder.cancel();
  else member.transfers.outgoing.set(key, undefined);
}
