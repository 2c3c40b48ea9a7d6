/** Prints what a log holds: the final state if the actor's function is known, else the snapshot and what follows it. */
import { Nobody } from 'nact';
import { must } from '../../lib/assert.js';
import {
  deliveriesOf,
  readRecord,
  isUpToDate,
  viewInfoOf,
  type LoggedView,
  type LogRecord,
  type LogRecordOf,
} from '../../lib/durable/records.js';
import type { Delivery, TransferToken, ViewInfo } from '../../lib/events.js';
import { takeOne } from '../../lib/multicasts/deliveries.js';
import { Feed } from '../codec/feed.js';
import { codecName } from '../codec/values.js';
import { noRefs } from '../codec/wire-format.js';
import { readLog } from '../disk/log-reader.js';
import { systemFiles } from '../disk/system-files.js';
import type { LocalMember } from '../host/host.js';
import { newStay } from '../host/member-stay.js';
import { contextOf } from '../member/context.js';
import { restoreChunk } from '../member/restore.js';
import { viewOf, withRelease } from '../member/views.js';
import { decodePayload, isInternal, takeInternal } from '../messages/payload.js';
import { jsonPieces } from '../operating/json.js';
import { ShownRef } from '../operating/values.js';
import { builtInFunction, type Apply, type Functions } from './disk-functions.js';
import type { WholeLog } from './disk-survey.js';
import { print } from './output.js';
import { printable } from './terminal.js';

const writeLength = 96 * 1024;

/** Prints a value as a line of JSON, piece by piece: a state may be larger than a string. */
async function printLine(value: unknown): Promise<void> {
  let text = '';
  for (const piece of jsonPieces(value)) {
    text += piece;
    if (text.length < writeLength) continue;
    await print(text);
    text = '';
  }
  await print(`${text}\n`);
}

/** The parts of a member that restoring, decoding and contexts use. So the command reads a log with a node's own code. */
function memberWithoutNode({ group, cursor }: WholeLog, { restore, codec }: Functions): LocalMember {
  const nobody = new Nobody();
  return {
    group,
    phase: { kind: 'transferring', replica: 'awaited', behind: 0 } satisfies LocalMember['phase'],
    settings: { kind: 'replicated' },
    behavior: { restore },
    codec: codec ?? { decode: (bytes: Uint8Array) => bytes },
    membership: { ...newStay(cursor.codec !== codecName), isRecovering: true, isLater: true },
    host: { refs: { ...noRefs, unpack: (packed: unknown) => new ShownRef(packed) }, beingSent: new Set() },
    ref: nobody,
    actor: { name: group, path: { parts: [group] }, parent: { reference: nobody }, childReferences: [] },
    log: new Proxy({}, { get: () => () => undefined }),
  } as unknown as LocalMember;
}

/** Prints the log as lines of JSON. With `showsMessages` it applies no function. */
export async function printState(log: WholeLog, functions: Functions, showsMessages: boolean): Promise<void> {
  const { codec } = log.cursor;
  if (functions.apply && (functions.codec?.name ?? codecName) !== codec) {
    const remedy = codec === codecName ? "remove the module's export 'codec'" : "let the module export it as 'codec'";
    throw new Error(`the messages of '${log.group}' use the codec '${codec}'; ${remedy}`);
  }
  const playback = new Playback(log, showsMessages ? { codec: functions.codec } : functions, showsMessages);
  for await (const batch of readLog(systemFiles, log.path, log)) {
    for (const bytes of batch) await playback.take(readRecord(bytes));
  }
  await playback.end();
}

class Playback {
  readonly #member: LocalMember;
  #apply: Apply | undefined;
  /** The records before the snapshot's last chunk; undefined after it. */
  #early: LogRecord[] | undefined = [];
  #chunks = 0;
  #position = 0;

  constructor(
    private readonly log: WholeLog,
    private readonly functions: Functions,
    private readonly showsMessages: boolean,
  ) {
    this.#apply = functions.apply;
    this.#member = memberWithoutNode(
      log,
      this.#apply ? functions : { ...functions, restore: (snapshot) => this.#show(snapshot) },
    );
  }

  /** Prints the snapshot, unless it turns out that the command knows the function. */
  async #show(snapshot: unknown): Promise<unknown> {
    this.#apply = this.showsMessages ? undefined : builtInFunction(snapshot);
    if (snapshot instanceof Feed)
      for await (const value of snapshot) await printLine({ event: 'snapshot-part', value });
    else if (!this.#apply) await printLine({ event: 'snapshot', value: snapshot });
    return snapshot;
  }

  async take(record: LogRecord): Promise<void> {
    if (record.kind === 'chunk') await this.#takeChunk(record);
    else if (this.#early) this.#early.push(record);
    else if (record.kind === 'view') await this.#takeView(this.#enter(record.view, isUpToDate(record)));
    else if (record.kind === 'start' && record.within) {
      this.#enter(record.within.view);
      this.#position = record.within.position;
    } else if (record.kind === 'messages') {
      const deliveries = deliveriesOf(record, must(this.#member.membership.viewInfo, 'the view of logged messages'));
      while (deliveries.count > 0) await this.#takeMessage(takeOne(deliveries));
    }
  }

  async #takeChunk({ body, last }: LogRecordOf<'chunk'>): Promise<void> {
    const { node } = must(this.log.copy, 'the state in the log').owner;
    const token: TransferToken = { view: 0, donor: node, joiner: node };
    await restoreChunk(this.#member, {
      kind: 'state',
      token,
      chunk: must(body, 'a chunk'),
      first: this.#chunks++ === 0,
      last,
    });
    if (!last) return;
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const record of early) await this.take(record);
  }

  #enter(logged: LoggedView, isUpToDate = false): ViewInfo {
    const { membership, group } = this.#member;
    this.#position = logged.position;
    membership.viewInfo = viewInfoOf(group, logged);
    const view = viewOf(membership.viewInfo, ({ name, id }) => ({ name, id, ref: new Nobody() }));
    membership.view = withRelease(view, isUpToDate);
    return membership.viewInfo;
  }

  async #takeView(info: ViewInfo): Promise<void> {
    const { id, position, time, members } = info;
    const { onView } = this.functions;
    if (!this.#apply) await printLine({ event: 'view', id, position, time, members: members.map(({ name }) => name) });
    else if (onView) await this.#call(onView, this.#member.membership.view, info, 0).catch(this.#leaveOut);
  }

  async #takeMessage(item: Delivery): Promise<void> {
    const { position, time, from, fromRank, request } = item;
    this.#position = position;
    try {
      if (request?.repeated) return;
      if (isInternal(item)) return takeInternal(this.#member, item);
      const value = decodePayload(this.#member, item);
      if (this.#apply) await this.#call(this.#apply, value, item, fromRank);
      else await printLine({ event: 'message', position, time, from: from.name, value });
    } catch (error) {
      this.#leaveOut(error);
    }
  }

  async #call(f: Apply, what: unknown, occasion: Delivery | ViewInfo, rank: number): Promise<void> {
    const { membership } = this.#member;
    const ctx = contextOf(this.#member, occasion, must(membership.view?.members[rank], 'the sender'), false, undefined);
    const state = await f.call(ctx, membership.state, what, ctx);
    if (state !== undefined) membership.state = state;
  }

  readonly #leaveOut = (error: unknown): void => {
    process.stderr.write(`warning: position ${this.#position} is left out: ${printable(String(error))}\n`);
  };

  async end(): Promise<void> {
    if (this.#apply)
      await printLine({ event: 'state', position: this.#position, value: this.#member.membership.state });
  }
}
