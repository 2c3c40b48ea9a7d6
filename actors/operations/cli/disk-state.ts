/** Prints what a log holds: the final state if the actor's function is known, else the snapshot and what follows it. */
import { must } from '../../../lib/assert.js';
import { readRecord } from '../../../lib/durable/records.js';
import { replayOf, type Step } from '../../../lib/durable/replay.js';
import type { Delivery, TransferToken, ViewInfo } from '../../../lib/events.js';
import { takeOne } from '../../../lib/multicasts/deliveries.js';
import { Feed } from '../../storage/codec/feed.js';
import { kindFire, kindOf, kindSent } from '../../storage/codec/internal.js';
import { codecName } from '../../storage/codec/values.js';
import { readLog } from '../../storage/disk/log-reader.js';
import { systemFiles } from '../../storage/disk/system-files.js';
import { followView } from '../../groups/host/replica/system-state.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { registerMember } from '../../groups/host/registry.js';
import { isIndirect, noMessage } from '../../groups/member/composing/receiving.js';
import { contextOf } from '../../groups/member/calling/context.js';
import { applyInternal, messageIn } from '../../groups/member/calling/replaying.js';
import { restoreChunk } from '../../groups/member/transfer/joiner.js';
import { isInternal } from '../../groups/messages/payload.js';
import { jsonPieces } from '../../groups/admin/json.js';
import { acceptAnyTarget, dropUnknownSends, memberWithoutNode, setLoggedView } from '../offline.js';
import { pagesOf } from '../../groups/admin/backup/row-pages.js';
import { tabletsIn } from '../../storage/store/keeping/stored-state.js';
import type { Tablets } from '../../storage/store/tablets/tablets.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { LoggedRows } from './disk-stores.js';
import { pendingLines } from './disk-effects.js';
import { builtInFunction, type Apply, type Functions } from './disk-functions.js';
import type { WholeLog } from './disk-survey.js';
import { print } from './output.js';
import { printable } from './terminal.js';
import { failedSwitchAt, switchIn, versionIn } from '../../storage/codec/version-marks.js';
import { isSwitch } from '../../groups/member/versions/switching.js';
import { commitCall, dropCall } from '../../groups/member/calling/outcome.js';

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

/** Prints the log as lines of JSON. With `showsMessages` it applies no function. False if the state is not true. */
export async function printState(
  log: WholeLog,
  functions: Functions,
  showsMessages: boolean,
  rows: LoggedRows,
): Promise<boolean> {
  const { codec } = log.cursor;
  if (functions.apply && (functions.codec?.name ?? codecName) !== codec) {
    const remedy = codec === codecName ? "remove the module's export 'codec'" : "let the module export it as 'codec'";
    throw new Error(`the messages of '${log.group}' use the codec '${codec}'; ${remedy}`);
  }
  const playback = new Playback(
    log,
    showsMessages ? { codec: functions.codec } : functions,
    showsMessages,
    rows.tablets,
  );
  const stepsOf = replayOf(log.group);
  for await (const batch of readLog(systemFiles, log.path, log)) {
    for (const record of batch.map(readRecord)) {
      if (record.kind === 'volumes' && !showsMessages) await rows.open(log, record.volumes);
      for (const step of stepsOf(record)) await playback.take(step);
    }
  }
  await playback.end();
  return playback.isTrue;
}

class Playback {
  /** False once the function has thrown at something that it had applied. */
  isTrue = true;
  readonly #member: LocalMember;
  #apply: Apply | undefined;
  #chunks = 0;
  #position = 0;
  #unknownSends = 0;

  constructor(
    private readonly log: WholeLog,
    private readonly functions: Functions,
    private readonly showsMessages: boolean,
    private readonly tablets: Tablets,
  ) {
    this.#apply = functions.apply;
    const showing = { ...functions, restore: (snapshot: unknown) => this.#show(snapshot) };
    this.#member = memberWithoutNode(log.group, log.cursor.codec, this.#apply ? functions : showing);
    // a shard's function finds its member by `ctx.self`
    registerMember(this.#member);
  }

  /** Prints the snapshot, unless it turns out that the command knows the function. */
  async #show(snapshot: unknown): Promise<unknown> {
    this.#apply = this.showsMessages ? undefined : builtInFunction(snapshot);
    if (snapshot instanceof Feed)
      for await (const value of snapshot) await printLine({ event: 'snapshot-part', value });
    else if (!this.#apply) await printLine({ event: 'snapshot', value: snapshot });
    if (!this.showsMessages && this.log.cursor.volumes.length > 0) await this.#showRows(snapshot);
    return snapshot;
  }

  /** Prints the rows of the tablets that the snapshot does not hold in full. */
  async #showRows(snapshot: unknown): Promise<void> {
    for (const data of tabletsIn(snapshot).filter(({ base }) => base)) {
      const frozen = this.tablets.open(data).freeze();
      for await (const rows of pagesOf(frozen))
        for (const [key, value] of rows)
          await printLine({ event: 'snapshot-row', volume: data.base?.volume, key, value });
      frozen.close();
    }
  }

  async take(step: Step): Promise<void> {
    if (step.kind === 'chunk') await this.#takeChunk(step.chunk, step.last);
    else if (step.kind !== 'deliveries') await this.#takeView(step);
    else while (step.count > 0) await this.#takeMessage(takeOne(step));
  }

  async #takeChunk(chunk: Uint8Array, last: boolean): Promise<void> {
    const { node } = must(this.log.copy, 'the state in the log').owner;
    const token: TransferToken = { view: 0, donor: node, joiner: node };
    const version = this.#chunks === 0 ? versionIn(chunk) : 0;
    if (version > 0) return printLine({ event: 'version', version });
    await restoreChunk(this.#member, { kind: 'state', token, chunk, first: this.#chunks++ === 0, last });
    if (last && !this.#apply)
      for (const line of pendingLines(this.#member.replica, this.#member.codec)) await printLine(line);
  }

  async #takeView({ kind, info, position, rules }: Extract<Step, { info: ViewInfo }>): Promise<void> {
    const { replica } = this.#member;
    this.#position = position;
    setLoggedView(this.#member, info, rules);
    if (kind === 'start') return;
    const { id, time, members } = info;
    const { onView } = this.functions;
    if (replica.systemState) followView(replica.systemState, info);
    if (!this.#apply) await printLine({ event: 'view', id, position, time, members: members.map(({ name }) => name) });
    else if (onView)
      await this.#call(onView, replica.view, info, 0).catch((error) => this.#leaveOut(error, position + 1));
  }

  async #takeMessage(item: Delivery): Promise<void> {
    const { position, time, from, fromRank, request } = item;
    const version =
      isSwitch(item) && !this.log.cursor.thrown.has(failedSwitchAt(position))
        ? switchIn(item.payload, item.view.id)
        : 0;
    if (version > 0 && !this.functions.linesOf) {
      // the module has one version, so the messages of the next are only listed
      if (this.#apply) await this.end();
      this.#apply = undefined;
      await printLine({ event: 'version', position, version });
    }
    this.#position = position;
    try {
      if (request?.repeated) return;
      if (isInternal(item) && !isIndirect(item)) return applyInternal(this.#member, item);
      const kind = kindOf(item.payload);
      // any message since the snapshot may have set or cancelled the earliest timer
      if (kind === kindFire && !this.#apply) return await printLine({ event: 'timer', position, time });
      const value = messageIn(this.#member, item);
      if (value === noMessage) return;
      if (this.#apply) return await this.#call(this.#apply, value, item, fromRank);
      const batch = kind === kindSent ? this.#member.replica.systemState?.cursors.get(from.id) : undefined;
      const source = batch && { source: batch.counter.source };
      await printLine({ event: 'message', position, time, from: from.name, ...source, value });
    } catch (error) {
      this.#leaveOut(error);
    }
  }

  async #call(f: Apply, what: unknown, occasion: Delivery | ViewInfo, rank: number): Promise<void> {
    const { replica } = this.#member;
    const ctx = contextOf(this.#member, occasion, must(replica.view?.members[rank], 'the sender'), false, undefined);
    acceptAnyTarget(ctx);
    const state = await f.call(ctx, replica.state, what, ctx);
    commitCall(this.#member, state === undefined ? replica.state : state);
    this.#unknownSends += dropUnknownSends(this.#member);
  }

  readonly #leaveOut = (error: unknown, next = this.#position): void => {
    if (error instanceof DiskFailed) throw error;
    dropCall(this.#member);
    process.stderr.write(`warning: position ${this.#position} is left out: ${printable(String(error))}\n`);
    const { applied, thrown } = this.log.cursor;
    if (!this.isTrue || !this.functions.apply || next > applied || thrown.has(this.#position)) return;
    this.isTrue = false;
    process.stderr.write(
      'error: the node had applied that position, so the printed state is wrong: correct the module\n',
    );
  };

  async end(): Promise<void> {
    if (this.#apply) {
      const { state: value } = this.#member.replica;
      const lines = this.functions.linesOf?.(value) ?? [{ event: 'state', position: this.#position, value }];
      for await (const line of lines) await printLine(line);
      for (const line of pendingLines(this.#member.replica, this.#member.codec)) await printLine(line);
    }
    const what = this.#unknown();
    if (what !== undefined) await printLine({ event: 'unknown', what });
  }

  /** What the printed lines leave open. */
  #unknown(): string | undefined {
    if (this.#unknownSends > 0)
      return `whether ${this.#unknownSends} of the sends since the snapshot are pending: the module has no ref to their targets`;
    if (this.#apply || this.log.cursor.messages === 0) return undefined;
    return 'what the function has sent and set since the snapshot, and which timers have fired: give --module, without --messages';
  }
}
