/**
 * The joiner's side of a state transfer: takes chunks of bytes and makes a state of them.
 *
 * If the donor sends the state as a value, the joiner collects all chunks first. If the donor sends an iterable, the
 * joiner calls `restore` with the first chunk, and the iterable hands out each value once it has arrived. The joiner
 * takes the next chunk when `restore` has used up the values of the last one, and tells the donor. So the donor never
 * runs far ahead.
 */
import type { GroupItem, TransferToken } from '../../../../lib/events.js';
import { hasState, isCurrent } from '../../../../lib/member-phase.js';
import { isVolatile } from '../../../../lib/membership/roster.js';
import { looksLikeShard } from '../../../../lib/shard-names.js';
import { Feed } from '../../../storage/codec/feed.js';
import { isPage } from '../../../storage/codec/page-mark.js';
import { SnapshotDecoder, StateRefused } from '../../../storage/codec/snapshot.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { versionIn } from '../../../storage/codec/version-marks.js';
import { tabletsIn } from '../../../storage/store/keeping/stored-state.js';
import type { Earlier } from '../../types/props.js';
import { GroupRefused, NotDecodable, TransferInterrupted } from '../../errors/errors.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { installState, noteReplica } from '../../host/member-phase.js';
import { nameClash } from '../../host/node-parts/shard-route.js';
import { IncomingTransfer } from '../../host/replica/replica.js';
import { adoptVersion } from '../versions/switching.js';
import { PageReader } from '../composing/system-pages.js';
import { traceLoaded, tracePage } from '../composing/tracing.js';
import { takeHead } from './head.js';
import { setAside } from './set-aside.js';
import { watchSnapshot } from './state-checks.js';

type StateItem = Extract<GroupItem, { kind: 'state' }>;

/** Takes a chunk of the state. Throws or rejects if the bytes are not a state, or if the user's `restore` does. */
export function takeState(member: LocalMember, item: StateItem): Promise<void> | undefined {
  const pending = restoreChunk(member, item);
  const taken = (): void => {
    const { host, group, settings } = member;
    const isRestored = item.last && isVolatile(settings) && hasState(member) && isCurrent(member);
    tell(host, { kind: 'state-taken', group, token: item.token, isRestored });
  };
  if (pending) return pending.then(taken);
  taken();
  return undefined;
}

/** As {@link takeState}, without an acknowledgement to the donor. */
export function restoreChunk(member: LocalMember, item: StateItem): Promise<void> | undefined {
  const { replica } = member;
  const { first, last, token } = item;
  if (first) {
    replica.arrival.pages = new PageReader();
    replica.arrival.pagesHash = undefined;
  }
  if (first && member.settings.kind === 'replicated') {
    noteReplica(member, { kind: 'state-dropped' });
    abandonState(member, 'the member that sent the state is gone, and another one sends it anew');
    adoptVersion(member, versionIn(item.chunk));
    if (replica.version > 0) return undefined;
  }
  const { pages } = replica.arrival;
  if (!pages) return takeChunk(member, item.chunk, last);
  if (isPage(item.chunk) && !last) {
    tracePage(member, item.chunk);
    return void pages.push(item.chunk);
  }
  replica.arrival.pages = undefined;
  replica.systemState = pages.systemState;
  replica.failed = pages.failed;
  traceLoaded(member);
  const chunk = takeHead(member, item.chunk);
  if (member.settings.kind === 'plain') return undefined;
  member.replica.arrival.incoming = new IncomingTransfer(token, new SnapshotDecoder(member.host.refs));
  // waits for an earlier call of `restore`, even one from a former incarnation: both may write to the same place
  const begin = () => takeChunk(member, chunk, last);
  return member.transfers.restoring ? member.transfers.restoring.then(begin) : begin();
}

function takeChunk(member: LocalMember, chunk: Uint8Array, last: boolean): Promise<void> | undefined {
  const { incoming } = member.replica.arrival;
  if (!incoming) return undefined;
  const { decoder } = incoming;
  try {
    const values = decoder.push(chunk);
    if (last) decoder.finish();
    if (!member.replica.isRecovering) reportProgress(member, incoming.token, decoder.bytes, last);
    if (decoder.iterable || last) checkKind(member, incoming.values[0] ?? values[0]);
    if (decoder.iterable) return feed(member, incoming, values, last);
    incoming.values.push(...values);
  } catch (error) {
    const why =
      error instanceof StateRefused ? `${incoming.token.donor} cannot give it: ${error.message}` : summaryOf(error);
    abandonState(member, why);
    throw error instanceof StateRefused ? new TransferInterrupted(member.group, why) : error;
  }
  return last ? restoreValue(member, incoming.values[0]) : undefined;
}

/**
 * Refuses a shard's state for an ordinary group of the same name, and the reverse. Their settings look alike, so only
 * the state reveals the clash.
 */
function checkKind({ host, group, replica }: LocalMember, state: unknown): void {
  if (replica.isRecovering || !looksLikeShard(group)) return;
  const isShard = ['history', 'actors', 'timers', 'lastTimer'].every((key) => key in Object(state));
  if (isShard !== host.shards.routes.has(group)) throw new GroupRefused(group, nameClash(group));
}

function restoreValue(member: LocalMember, value: unknown): Promise<void> | undefined {
  const { arrival } = member.replica;
  const { fetched } = arrival;
  arrival.incoming = undefined;
  arrival.fetched = undefined;
  if (fetched) tabletsIn(value).forEach((blank, i) => Object.assign(blank, fetched[i]));
  const { restore } = member.behavior;
  const state = restore ? restore(value, earlierOf(member)) : value;
  if (state instanceof Promise) return state.then((later: unknown) => setState(member, later));
  setState(member, state);
  return undefined;
}

async function feed(
  member: LocalMember,
  incoming: IncomingTransfer,
  values: readonly unknown[],
  last: boolean,
): Promise<void> {
  incoming.feed ??= startRestore(member, incoming);
  await incoming.feed.offer(values);
  if (last) {
    incoming.feed.end();
    await Promise.race([incoming.ended, incoming.feed.failed]);
  }
  // another transfer has taken its place, or the member is gone
  if (member.replica.arrival.incoming !== incoming) return;
  const { outcome } = incoming;
  if (outcome && 'error' in outcome) {
    member.replica.arrival.incoming = undefined;
    throw outcome.error;
  }
  if (!last || !outcome) return;
  member.replica.arrival.incoming = undefined;
  setState(member, outcome.state);
}

/** Calls the user's `restore` with an iterable of the values that will arrive. */
function startRestore(member: LocalMember, incoming: IncomingTransfer): Feed {
  const { restore } = member.behavior;
  if (!restore) throw new NotDecodable(`the state of '${member.group}' comes as an iterable: it needs a 'restore'`);
  const source = new Feed();
  const ended = Promise.resolve()
    .then(() => restore(source, earlierOf(member)))
    .then(
      (state) => void (incoming.outcome = { state }),
      (error: unknown) => void (incoming.outcome = { error }),
    )
    .then(() => {
      // `restore` has ended, so nobody reads the rest
      source.end();
      if (member.transfers.restoring === ended) member.transfers.restoring = undefined;
    });
  incoming.ended = member.transfers.restoring = ended;
  return source;
}

/** Gives up a transfer. If `restore` is running, its iterable throws. */
export function abandonState(member: LocalMember, why: string): void {
  const { arrival } = member.replica;
  const { incoming } = arrival;
  arrival.incoming = undefined;
  incoming?.feed?.fail(new TransferInterrupted(member.group, why));
}

/** Ends all transfers to and from a member. */
export function endTransfers(member: LocalMember, why: string): void {
  abandonState(member, why);
  for (const outgoing of member.transfers.outgoing.values()) outgoing?.encoder.cancel();
  member.transfers.outgoing.clear();
}

/** Tells the user how far a transfer has come. */
export function reportProgress(
  member: LocalMember,
  { donor, joiner }: TransferToken,
  bytes: number,
  done: boolean,
): void {
  member.host.life.departure.noteProgress();
  const { onTransfer } = member.behavior;
  if (!onTransfer) return;
  const failed = (error: unknown) => member.log.warn(`onTransfer of '${member.group}' threw: ${summaryOf(error)}`);
  try {
    const result: unknown = onTransfer({ from: donor, to: joiner, bytes, done });
    if (result instanceof Promise) result.catch(failed);
  } catch (error) {
    failed(error);
  }
}

/** What the member had before its node began this incarnation, for `restore`. */
function earlierOf({ life }: LocalMember): Earlier<unknown, unknown> {
  const { previous = undefined, unsent = [], uncertain = [] } = life.former ?? {};
  return { previous, unsent, uncertain };
}

function setState(member: LocalMember, state: unknown): void {
  setAside(member);
  member.life.former = undefined;
  // reads must not see a recovered snapshot before the rest of the log has been replayed
  if (member.replica.isRecovering) member.replica.state = state;
  else installState(member, state);
  watchSnapshot(member);
}
