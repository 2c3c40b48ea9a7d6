/**
 * Serializes the *system state* (timers, outbox and deduplication counters) for a state transfer or a snapshot. It goes
 * in chunks of its own, *pages*, before the first chunk of the user's state. A chunk begins with four bytes with which
 * no state's header begins (transfer/head.ts). The next byte is 1 if the page goes on in the next chunk. A page is the
 * CBOR of `[kind, rows]`; docs/internals/disk-format.md lists the rows.
 */
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { pageMark as mark } from '../../../storage/codec/page-mark.js';
import { blocksOf, isCount, lengthAt, lengthBytes, prefixBytes } from '../../../storage/codec/send-batch.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { plainPage } from '../../../legacy/pages.js';
import { NotDecodable } from '../../errors/errors.js';
import { SendLog, weightOf } from '../../queues/send-log.js';
import { PendingTimer } from '../../queues/timers.js';
import {
  addCounter,
  addFailed,
  addPrecedent,
  type BatchCursor,
  chainOf,
  counterKey,
  type FailedMessage,
  FailedMessages,
  SystemState,
  type Span,
} from '../../host/replica/system-state.js';
import { areSpans } from './forks.js';

const Page = {
  start: 0,
  numbers: 1,
  counters: 2,
  cursors: 3,
  sends: 4,
  timers: 5,
  failed: 6,
  dropped: 7,
  // 8 is the page of a version
  hold: 9,
  heldSends: 10,
  precedents: 11,
} as const;
/** A page is full at about this size. One row may be larger, and then takes several chunks. */
const pageBytes = 128 * 1024;

type Row = readonly unknown[];
type Table = readonly [kind: number, rows: Iterable<Row>];

/** The chunks for the system state as of this call. The group may go on while they are read. */
export function pagesOf(systemState: SystemState | undefined, failed?: FailedMessages): Iterable<Uint8Array> {
  return chunksOf([
    ...(systemState ? tablesOf(systemState) : []),
    [Page.failed, [...(failed?.messages.values() ?? [])]],
    [Page.dropped, failed?.dropped ? [[failed.dropped]] : []],
  ]);
}

function tablesOf(systemState: SystemState): Table[] {
  const { view, epoch, timers, width, keptShares } = systemState;
  const counters = [...systemState.counters.values()].flat();
  const logs = logsIn(systemState.outboxes);
  const spansOf = ({ spans }: { spans: Span[] }) => spans.map(([origin, first, sums]) => [origin, first, [...sums]]);
  return [
    [Page.start, [[view.domain, view.groupId, view.id, epoch, timers.made, width - 1, keptShares]]],
    [Page.numbers, [...systemState.numbers]],
    [
      Page.counters,
      counters.map((each) => [
        each.source,
        each.epoch,
        each.isDurable,
        each.last,
        each.time,
        spansOf(each),
        each.part,
        each.isOfBackup === true,
      ]),
    ],
    [Page.cursors, [...systemState.cursors].flatMap(([id, first]) => rowsOfBatch(id, first))],
    [Page.sends, rowsOfSends(logs)],
    [Page.timers, rowsOfTimers(timers.all())],
    [Page.precedents, [...systemState.precedents.values()].flat()],
    [Page.hold, systemState.held ? [[systemState.idleVersion]] : []],
    [Page.heldSends, rowsOfSends(logsIn(systemState.held))],
  ];
}

function logsIn(outboxes: SystemState['held']) {
  return [...(outboxes ?? [])].flatMap(([target, all]) =>
    all.map(
      (log) =>
        [target, log.epoch, log.confirmed, log.entries, log.end, log.tagsAfter(log.confirmed), log.isOfBackup] as const,
    ),
  );
}

function rowsOfBatch(id: string, first: BatchCursor): Row[] {
  return chainOf(first).map(({ counter, offset, closing, origin, inherited }) => {
    return [id, counterKey(counter), counter.epoch, offset, closing, origin, inherited];
  });
}

function* rowsOfSends(logs: ReturnType<typeof logsIn>): Iterable<Row> {
  for (const [target, epoch, confirmed, entries, end, tags, isOfBackup] of logs) {
    for (let from = 0, to = 0, count = 0; from < entries.length; from = to) {
      const first = count;
      for (; to < entries.length && to - from < pageBytes; count++) to += lengthBytes + lengthAt(entries, to);
      const row = [target, epoch, confirmed, entries.subarray(from, to), end?.view, end?.successor];
      yield [...row, tags.slice(first, count), isOfBackup];
    }
  }
}

function* rowsOfTimers(timers: readonly PendingTimer[]): Iterable<Row> {
  for (const { at, number, name, message, every } of timers) yield [at, number, name, message, every || undefined];
}

function* chunksOf(tables: readonly Table[]): Iterable<Uint8Array> {
  for (const [kind, rows] of tables) {
    let page: Row[] = [];
    let bytes = 0;
    for (const row of rows) {
      page.push(row);
      for (const cell of row) bytes += typeof cell === 'string' || cell instanceof Uint8Array ? 4 + cell.length : 8;
      if (bytes < pageBytes) continue;
      yield* partsOf(kind, page);
      page = [];
      bytes = 0;
    }
    if (page.length > 0) yield* partsOf(kind, page);
  }
}

/** A chunk has at most this many bytes of a page. */
const partBytes = 256 * 1024;

function* partsOf(kind: number, rows: readonly Row[]): Iterable<Uint8Array> {
  const page = encode([kind, rows], noRefs);
  for (let at = 0; at < page.length; at += partBytes) {
    const part = page.subarray(at, at + partBytes);
    const chunk = new Uint8Array(mark.length + 1 + part.length);
    chunk.set([...mark, at + partBytes < page.length ? 1 : 0]);
    chunk.set(part, mark.length + 1);
    yield chunk;
  }
}

/** Builds a system state from its chunks. */
export class PageReader {
  systemState: SystemState | undefined;
  failed: FailedMessages | undefined;
  #parts: Uint8Array[] = [];

  /** Takes the next chunk for which `isPage` holds. Throws {@link NotDecodable}. */
  push(chunk: Uint8Array): void {
    this.#parts.push(chunk.subarray(mark.length + 1));
    if (chunk[mark.length] === 1) return;
    const page = plainPage(decode(Buffer.concat(this.#parts.splice(0)), noRefs));
    const [kind, rows] = Array.isArray(page) ? (page as unknown[]) : [];
    const tests = typeof kind === 'number' ? cellTests[kind] : undefined;
    if (!tests || !Array.isArray(rows) || !rows.every((row) => fits(row, tests))) throw malformed();
    for (const row of rows as never[]) {
      if (kind === Page.start) this.systemState = startOf(row);
      else if (kind === Page.failed) addFailed((this.failed ??= new FailedMessages()), row as FailedMessage);
      else if (kind === Page.dropped) (this.failed ??= new FailedMessages()).dropped = row[0];
      else if (this.systemState) loaders[kind as keyof typeof loaders](this.systemState, row);
      else throw malformed();
    }
  }
}

function malformed(): NotDecodable {
  return new NotDecodable('malformed timers or sends in a state');
}

type CellTest = (cell: unknown) => boolean;

const isText: CellTest = (cell) => typeof cell === 'string';
const isFlag: CellTest = (cell) => typeof cell === 'boolean';
const isBytes: CellTest = (cell) => cell instanceof Uint8Array && cell.length > 0;
const isPeriod: CellTest = (cell) => isCount(cell) && cell !== 0;
const isOrigin: CellTest = (cell) => isCount(cell) || isText(cell);
const areCounts: CellTest = (cell) => Array.isArray(cell) && cell.every(isCount);
const optional =
  (test: CellTest): CellTest =>
  (cell) =>
    cell === undefined || test(cell);
const { isInteger, isFinite } = Number;

const sendsTests = [isText, isText, isCount, isBytes, optional(isFinite), optional(isText), optional(areCounts)];

/** What the cells of a row must be, by the kind of page. An old snapshot may lack the last cells of a row. */
const cellTests: Readonly<Record<number, readonly CellTest[]>> = {
  [Page.start]: [isText, isFinite, isFinite, isText, isCount, optional(isCount), optional(isCount)],
  [Page.numbers]: [isText, isCount],
  [Page.counters]: [isText, isText, isFlag, isInteger, isFinite, optional(areSpans), optional(isCount)],
  [Page.cursors]: [isText, isText, isText, isInteger, isInteger, optional(isOrigin), optional(isCount)],
  [Page.sends]: sendsTests,
  [Page.timers]: [isFinite, isCount, optional(isText), isText, optional(isPeriod)],
  [Page.failed]: [isText, isFinite, isText, isFlag, isBytes],
  [Page.dropped]: [isCount],
  [Page.hold]: [optional(isCount)],
  [Page.heldSends]: sendsTests,
  [Page.precedents]: [isText, isText, isText, isCount],
};

function fits(row: unknown, tests: readonly CellTest[]): boolean {
  return Array.isArray(row) && tests.every((test, i) => test(row[i]));
}

type StartRow = [string, number, number, string, number, number?, number?];

function startOf([domain, groupId, id, epoch, made, others = 0, keptShares = 0]: StartRow): SystemState {
  const systemState = new SystemState({ domain, groupId, id });
  systemState.epoch = epoch;
  systemState.timers.made = made;
  systemState.width = 1 + others;
  systemState.keptShares = keptShares;
  return systemState;
}

type CounterRow = [string, string, boolean, number, number, Span[]?, number?, unknown?];
type SendsRow = [string, string, number, Uint8Array, number?, string?, number[]?, unknown?];

/** Returns the messages that it has added. */
function loadSends(
  outboxes: SystemState['outboxes'],
  [target, epoch, confirmed, entries, view = 0, successor, tags, isOfBackup]: SendsRow,
): Uint8Array[] {
  const logs = outboxes.get(target) ?? [];
  if (logs.at(-1)?.epoch !== epoch) logs.push(new SendLog(epoch, confirmed));
  if (successor !== undefined) (logs.at(-1) as SendLog).end = { view, successor };
  (logs.at(-1) as SendLog).isOfBackup = isOfBackup === true;
  outboxes.set(target, logs);
  const messages = blocksOf(entries).map((payload) => payload.subarray(prefixBytes));
  for (const [i, message] of messages.entries()) logs.at(-1)?.append(message, tags?.[i]);
  return messages;
}

const loaders = {
  [Page.precedents]: addPrecedent,
  [Page.numbers]({ numbers }: SystemState, [target, number]: [string, number]): void {
    numbers.set(target, number);
  },
  [Page.counters](
    systemState: SystemState,
    [source, epoch, isDurable, last, time, spans = [], part = 0, isOfBackup]: CounterRow,
  ): void {
    addCounter(systemState, {
      source,
      part,
      epoch,
      isDurable,
      last,
      time,
      spans,
      ...(isOfBackup === true && { isOfBackup }),
    });
  },
  [Page.cursors](
    { counters, cursors }: SystemState,
    [id, key, epoch, offset, closing, origin = 0, inherited = 0]: [
      string,
      string,
      string,
      number,
      number,
      Span[0]?,
      number?,
    ],
  ): void {
    const counter = counters.get(key)?.find((each) => each.epoch === epoch);
    if (!counter) throw malformed();
    const cursor = { counter, offset, closing, origin, inherited, next: undefined };
    const before = chainOf(cursors.get(id)).at(-1);
    if (before) before.next = cursor;
    else cursors.set(id, cursor);
  },
  [Page.sends](systemState: SystemState, row: SendsRow): void {
    for (const message of loadSends(systemState.outboxes, row)) {
      systemState.unconfirmed += 1;
      systemState.unconfirmedWeight += weightOf(message);
    }
  },
  [Page.hold](systemState: SystemState, [idleVersion]: [number?]): void {
    systemState.idleVersion = idleVersion;
    systemState.held = new Map();
  },
  [Page.heldSends]({ held }: SystemState, row: SendsRow): void {
    if (!held) throw malformed();
    loadSends(held, row);
  },
  [Page.timers](
    { timers }: SystemState,
    [at, number, name, message, every]: [number, number, string | undefined, string, number?],
  ): void {
    if (name !== undefined && timers.named(name)) throw malformed();
    // copied as Latin-1: the decoder's string could take two bytes of memory for each character
    timers.add(new PendingTimer(at, number, name, Buffer.from(message, 'latin1').toString('latin1'), every));
  },
};
