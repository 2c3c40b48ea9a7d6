/**
 * The records in the log of a durable group. docs/internals/disk-format.md describes their bytes.
 *
 * A log is a single `blank` record, or it begins with `start`. Then come the chunks of one snapshot, and the views and
 * messages that follow the snapshot. Chunks may stand between those, because the snapshot is written beside the
 * traffic.
 */
import type { Deliveries, MemberInfo, RequestHead, ViewInfo } from '../events.js';
import {
  nameOf,
  type DomainId,
  type GroupId,
  type NodeId,
  type Position,
  type Rank,
  type ViewId,
  type WallTime,
} from '../ids.js';
import { rulesForm } from '../legacy/rules.js';
import { groupNameBytesMax, membersMax, recentNamesMax, shardsMax } from '../limits.js';
import type { GroupMember } from '../membership/configuration.js';
import { locate } from '../multicasts/record.js';
import { Malformed, Reader, Writer } from '../wire/bytes.js';
import { historyForm, memberForm, type HistoryId } from '../wire/durable-messages.js';
import { bool, list, nullable, oneOf, recurring, struct, text, uint, union, type Of } from '../wire/schema.js';

const client = recurring(text<NodeId>(512), recentNamesMax);
const domain = text<DomainId>(512);
const position = uint<Position>();
const time = uint<WallTime>();
const members = list(memberForm, membersMax);

const view = struct({
  history: historyForm,
  domain,
  groupId: uint<GroupId>(),
  id: uint<ViewId>(),
  previous: nullable(uint<ViewId>()),
  members,
  /** The rank of the member that wrote the record. */
  rank: uint<Rank>(membersMax),
  joined: members,
  left: list(struct({ member: memberForm, cause: oneOf('left', 'failed', 'excluded') }), membersMax),
  position,
  time,
});
/** A view as a log has it. */
export type LoggedView = Of<typeof view>;

const id = text(64);
const volume = struct({ store: id, volume: id, base: uint(), version: uint() });
/** A volume of rows that a snapshot needs. The snapshot has the changes after the version `base`, up to `version`. */
export type LoggedVolume = Of<typeof volume>;

const logRecord = union({
  /** This incarnation wants to join the group in this lineage of the domain, and has no state yet. */
  blank: struct({ domain }),
  start: struct({
    codec: text(groupNameBytesMax),
    /** The requests whose effects the snapshot contains. */
    served: list(struct({ client, floor: uint(), numbers: list(uint(), Infinity) }), Infinity),
    /** Where in a view the snapshot was taken. Null: right before the first view that follows. */
    within: nullable(struct({ view, position, time, order: uint() })),
    /** Those of that view. */
    rules: rulesForm,
  }),
  /** The bytes of the chunk follow. */
  chunk: struct({ last: bool }),
  /** `isOwn` is false for a view that the writer has missed, and has fetched from another member's log. */
  view: struct({ view, isOwn: bool, rules: rulesForm }),
  /** Consecutive multicasts of one sender. The first payload follows, and then the others as records of a frame. */
  messages: struct({
    rank: uint<Rank>(membersMax),
    message: uint(),
    position,
    count: uint(),
    time,
    order: oneOf('total', 'barrier'),
    request: nullable(struct({ client, number: uint(), lowest: uint(), repeated: bool })),
    firstBytes: uint(),
  }),
  /** The actor has come as far as `applied`, and since the last such record its function threw at these positions. */
  progress: struct({ applied: position, thrown: list(position, Infinity), durable: position }),
  /** Stands before the first chunk of a snapshot with stored rows. */
  volumes: struct({ volumes: list(volume, shardsMax) }),
});

/** A record, and the bytes that follow its fields. */
export type LogRecord = Of<typeof logRecord> & { readonly body?: Uint8Array };
/** The record of this kind. */
export type LogRecordOf<Kind extends LogRecord['kind']> = Extract<LogRecord, { kind: Kind }>;

/** The lineage in a log that was restored, until a member goes on with it. */
export const restoredLineage = 'restored#1' as DomainId;

const scratch = new Writer();

/** The fields of a record as bytes, without its body. The next call overwrites them. */
export function fieldsOf(record: LogRecord): Uint8Array {
  scratch.clear();
  logRecord.write(scratch, record);
  return scratch.bytes.subarray(0, scratch.length);
}

/** Reads a record. Its body shares the bytes. Throws {@link Malformed}. */
export function readRecord(bytes: Uint8Array): LogRecord {
  const r = new Reader(bytes);
  const record = Object.assign(logRecord.read(r), { body: r.raw(r.left) });
  if (record.kind === 'messages') checkPayloads(record, record.body);
  return record;
}

function checkPayloads({ count, firstBytes }: LogRecordOf<'messages'>, body: Uint8Array): void {
  const place = { start: 0, end: firstBytes };
  let found = 1;
  for (; place.end < body.length; found++) locate(body, place.end, place);
  if (found !== count || place.end !== body.length) throw new Malformed(`its bytes are not ${count} messages`);
}

/** A view as a log keeps it. */
export function loggedView(info: ViewInfo, history: HistoryId): LoggedView {
  const memberOf = ({ id, joined }: MemberInfo): GroupMember => ({ node: id, joined });
  const left = info.left.map(({ member, cause }) => ({ member: memberOf(member), cause }));
  return { ...info, history, members: info.members.map(memberOf), joined: info.joined.map(memberOf), left };
}

/** A member as users see it. */
export function infoOf({ node, joined }: GroupMember): MemberInfo {
  return { id: node, name: nameOf(node), joined };
}

/** A view of a log as an actor gets it. */
export function viewInfoOf(group: string, { history, ...logged }: LoggedView): ViewInfo {
  const left = logged.left.map(({ member, cause }) => ({ member: infoOf(member), cause }));
  return {
    ...logged,
    group,
    primary: true,
    members: logged.members.map(infoOf),
    joined: logged.joined.map(infoOf),
    left,
  };
}

/** The record of multicasts that were delivered together, or of one request. Its body shares their bytes. */
export function messagesOf(item: Deliveries): LogRecordOf<'messages'> {
  const { fromRank: rank, message, position, count, time, bytes, start, end, request } = item;
  const place = { start, end };
  for (let i = 1; i < count; i++) locate(bytes, place.end, place);
  const order = item.order === 'barrier' ? 'barrier' : 'total';
  return {
    kind: 'messages',
    rank,
    message,
    position,
    count,
    time,
    order,
    request,
    firstBytes: end - start,
    body: bytes.subarray(start, place.end),
  };
}

/** The multicasts of a record, to be applied again. Nobody waits for a reply, and no replica takes them for its own. */
export function deliveriesOf(record: LogRecordOf<'messages'>, info: ViewInfo): Deliveries {
  const { rank, message, position, count, time, order, request, firstBytes, body } = record;
  const from = info.members[rank];
  if (from === undefined || body === undefined) throw new Malformed(`messages of rank ${rank}`);
  return {
    kind: 'deliveries',
    from,
    fromRank: rank,
    order,
    uniform: false,
    time,
    mine: false,
    view: info,
    request: request && unanswered(request),
    count,
    payloadBytes: body.length,
    message,
    position,
    bytes: body,
    start: 0,
    end: firstBytes,
  };
}

/** A spread would cost a replay as much as the actor's function. */
function unanswered({ number, lowest, client, repeated }: LogRecordOf<'messages'>['request'] & object): RequestHead {
  return { number, lowest, client, wantsReply: false, isVoid: false, wantsOne: false, repeated, contact: 0 };
}
