/** Replays the records of a log, and tracks the view and position reached. Writers and readers both use it. */
import type { FoundLog, ServedRequests } from '../events.js';
import type { DomainId, Incarnation, NodeId, Position, WallTime } from '../ids.js';
import { assertNever } from '../assert.js';
import type { Rules } from '../legacy/rules.js';
import type { GroupMember } from '../membership/configuration.js';
import { Malformed } from '../wire/bytes.js';
import type { LogPoint } from '../wire/durable-messages.js';
import { type LoggedView, type LoggedVolume, type LogRecord, type LogRecordOf, restoredLineage } from './records.js';
import { requestsMax } from '../limits.js';
import { isQuestionOfMember } from '../multicasts/request-head.js';

/** What a log holds up to some record. */
export class Cursor {
  /** The lineage in which the log's writer was last. */
  domain: DomainId | null = null;
  codec = '';
  owner: GroupMember | null = null;
  view: LoggedView | null = null;
  /** The rules by which that view is applied. */
  rules: Rules = 'current';
  position: Position = 0;
  time: WallTime = 0;
  /** See `LogPoint`. */
  order = 0;
  /** True once the snapshot's last chunk has come. */
  hasSnapshot = false;
  /** The volumes that the snapshot needs. */
  volumes: readonly LoggedVolume[] = [];
  records = 0;
  snapshotBytes = 0;
  /** The messages after the snapshot, and their bytes. */
  messages = 0;
  messageBytes = 0;
  /** The writer's function has taken all up to this position, and threw at none but these. */
  applied: Position = 0;
  readonly thrown = new Set<Position>();
  /** The last position that the writer knew to be durable. */
  durable: Position = 0;
  /** The requests that were served, by client. */
  readonly served = new Map<NodeId, { floor: number; readonly numbers: Set<number> }>();
}

/** Moves over the next record. Throws {@link Malformed} if it cannot follow the records before it. */
export function advance(cursor: Cursor, record: LogRecord): void {
  cursor.records += 1;
  switch (record.kind) {
    case 'blank':
      cursor.domain = record.domain;
      return;
    case 'start':
      cursor.rules = record.rules;
      return start(cursor, record);
    case 'chunk':
      cursor.snapshotBytes += record.body?.length ?? 0;
      cursor.hasSnapshot = record.last;
      return;
    case 'view':
      if (cursor.view !== null) mustFollow(cursor, record.view.position);
      cursor.rules = record.rules;
      return enterView(cursor, record.view, record.isOwn);
    case 'messages':
      return passMessages(cursor, record);
    case 'progress':
      cursor.applied = Math.max(cursor.applied, record.applied);
      cursor.durable = Math.max(cursor.durable, record.durable);
      for (const position of record.thrown) cursor.thrown.add(position);
      return;
    case 'volumes':
      cursor.volumes = record.volumes;
      return;
    default:
      return assertNever(record);
  }
}

function mustFollow({ position }: Cursor, before: Position): void {
  if (before !== position) throw new Malformed(`a record goes on from position ${before}, not from ${position}`);
}

function start(cursor: Cursor, { codec, served, within }: LogRecordOf<'start'>): void {
  cursor.codec = codec;
  for (const { client, floor, numbers } of served) cursor.served.set(client, { floor, numbers: new Set(numbers) });
  if (within === null) return;
  enterView(cursor, within.view, true);
  Object.assign(cursor, within);
}

function enterView(cursor: Cursor, view: LoggedView, isOwn: boolean): void {
  Object.assign(cursor, { view, position: view.position, time: view.time, order: 0 });
  if (!isOwn) return;
  cursor.domain = view.domain;
  cursor.owner = view.members[view.rank] ?? null;
}

function passMessages(cursor: Cursor, { rank, position, count, time, request, body }: LogRecordOf<'messages'>): void {
  mustFollow(cursor, position - 1);
  if (rank >= (cursor.view?.members.length ?? 0)) throw new Malformed(`its view has no rank ${rank}`);
  cursor.position += count;
  cursor.time = time;
  cursor.order = orderAfter(cursor.order, rank, count);
  cursor.messages += count;
  cursor.messageBytes += body?.length ?? 0;
  // nobody remembers the question of a member
  if (request === null || isQuestionOfMember(request)) return;
  const served = cursor.served.get(request.client) ?? { floor: 0, numbers: new Set() };
  cursor.served.set(request.client, served);
  if (!request.repeated) served.numbers.add(request.number);
  served.floor = Math.max(served.floor, request.lowest, request.number - requestsMax + 1);
  for (const number of served.numbers) {
    if (number >= served.floor) break;
    served.numbers.delete(number);
  }
}

const lane = 2 ** 32;

/**
 * The digest of an order after `count` more multicasts of one sender; it has 53 bits. Each sender's multicasts keep
 * their order, so the sequence of ranks says everything.
 */
export function orderAfter(order: number, rank: number, count: number): number {
  let low = order | 0;
  let high = Math.floor(order / lane);
  for (let i = 0; i < count; i++) {
    low = Math.imul(low + high + rank + 1, 0x9e3779b1);
    low ^= low >>> 15;
    high = (high + (Math.imul(low, 0x85ebca6b) >>> 11)) & 0x1fffff;
  }
  return high * lane + (low >>> 0);
}

/** The point at the cursor; null before the first view. */
export function pointOf({ view, position, order }: Cursor): LogPoint | null {
  return view && { domain: view.domain, view: view.id, position, order };
}

/** The requests that were served up to the cursor. */
export function servedAt({ served }: Cursor): readonly ServedRequests[] {
  return [...served].map(([client, { floor, numbers }]) => ({ client, floor, numbers: [...numbers] }));
}

/** What the core has to know of a log that ends at the cursor. Throws {@link Malformed} if it holds half a state. */
export function foundAt(cursor: Cursor, incarnation: Incarnation): FoundLog {
  const { domain, owner, view, time, hasSnapshot, records } = cursor;
  const end = pointOf(cursor);
  const found = { incarnation, domain, isDamaged: false, served: servedAt(cursor) };
  if (records === 1 && domain !== null && view === null) return { ...found, copy: null };
  if (!hasSnapshot || !owner || !view || !end) throw new Malformed('it ends before its state is whole');
  const writer = domain === restoredLineage ? { ...owner, joined: 0 } : owner;
  return { ...found, copy: { incarnation, owner: writer, history: view.history, end, time, members: view.members } };
}
