/** Brings a group of shards to the end of its log, as a restart would, but without a node and without users' code. */
import { advance, Cursor } from '../../../lib/durable/cursor.js';
import type { LogRecord } from '../../../lib/durable/records.js';
import { replayOf, type Step } from '../../../lib/durable/replay.js';
import type { Delivery, TransferToken } from '../../../lib/events.js';
import { takeOne } from '../../../lib/multicasts/deliveries.js';
import { codecName } from '../../storage/codec/values.js';
import { failedSwitchAt, switchIn, versionIn } from '../../storage/codec/version-marks.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { SystemState } from '../../groups/host/replica/system-state.js';
import { systemStateOf } from '../../groups/member/composing/effects.js';
import { applyMessage, applyView } from '../../groups/member/calling/replaying.js';
import { restoreChunk } from '../../groups/member/transfer/joiner.js';
import { isSwitch } from '../../groups/member/versions/switching.js';
import { acceptAnyTarget, memberWithoutNode, setLoggedView } from '../offline.js';
import type { Settings } from '../../sharding/settings.js';
import { shardFunction, shardProps } from '../../sharding/shard/shard.js';
import type { ShardState } from '../../sharding/shard/state.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { Kind } from './kinds.js';
import { foreign, Unpackable } from './refusal.js';
import { holdShards } from '../../sharding/shard/holding.js';
import { dropCall } from '../../groups/member/calling/outcome.js';

/** A group at the end of its log. */
export interface Replayed {
  readonly member: LocalMember;
  readonly cursor: Cursor;
  readonly state: ShardState;
  readonly systemState: SystemState;
}

/** Rejects with {@link Unpackable}, or as `records` does. */
export async function replay(group: string, kind: Kind, records: AsyncIterable<LogRecord>): Promise<Replayed> {
  const playback = new Playback(group, kind);
  for await (const record of records) {
    // a user's group may hold anything
    await playback
      .take(record)
      .catch((error: unknown) => Promise.reject(error instanceof DiskFailed ? error : foreign()));
  }
  return playback.end();
}

class Playback {
  readonly #member: LocalMember;
  readonly #cursor = new Cursor();
  readonly #stepsOf: (record: LogRecord) => Step[];
  /** Only later records tell whether the node has failed at these positions too. */
  readonly #thrown: number[] = [];
  readonly #switches: { readonly position: number; readonly version: number }[] = [];
  #version = 0;
  #chunks = 0;

  constructor(
    group: string,
    private readonly kind: Kind,
  ) {
    const settings = { layer: kind.layer, isImmutable: true } as Settings;
    const apply = shardFunction(kind.apply.bind(kind), settings);
    const f: typeof apply = (state, message, ctx) => {
      acceptAnyTarget(ctx);
      return apply.call(ctx, state, message, ctx);
    };
    const behavior = { f, onView: shardProps(settings).onView, onHold: holdShards };
    this.#member = Object.assign(memberWithoutNode(group, codecName), { behavior });
    this.#stepsOf = replayOf(group);
  }

  async take(record: LogRecord): Promise<void> {
    advance(this.#cursor, record);
    // keyed actors log their results by default, objects and maps never
    if (this.#cursor.codec !== codecName || (record.kind === 'progress' && record.body?.length)) throw foreign();
    for (const step of this.#stepsOf(record)) {
      if (step.kind === 'chunk') await this.#takeChunk(step);
      else if (step.kind === 'deliveries') while (step.count > 0) await this.#takeMessage(takeOne(step));
      else {
        setLoggedView(this.#member, step.info, step.rules);
        if (step.kind === 'view') await applyView(this.#member, step.info);
      }
    }
  }

  async #takeChunk({ chunk, first, last }: Extract<Step, { kind: 'chunk' }>): Promise<void> {
    if (first) this.#version = versionIn(chunk);
    if (first && this.#version > 0) return;
    const token = {} as TransferToken;
    await restoreChunk(this.#member, { kind: 'state', token, chunk, first: this.#chunks++ === 0, last });
    if (!last) return;
    const state = this.#member.replica.state as ShardState;
    if (!('history' in state && state.actors instanceof Map && state.timers instanceof Map)) throw foreign();
    this.kind.checkSnapshot(state);
  }

  async #takeMessage(item: Delivery): Promise<void> {
    const { position } = item;
    try {
      // an object's state is upgraded by its next call, so a switch changes only the version
      if (isSwitch(item)) this.#switches.push({ position, version: switchIn(item.payload, item.view.id) });
      else await applyMessage(this.#member, item);
    } catch (error) {
      if (error instanceof Unpackable || error instanceof DiskFailed) throw error;
      dropCall(this.#member);
      this.#thrown.push(position);
    }
  }

  end(): Replayed {
    const member = this.#member;
    const { thrown, hasSnapshot, view } = this.#cursor;
    const state = member.replica.state as ShardState;
    if (!hasSnapshot || !view || !state.history || !this.#thrown.every((position) => thrown.has(position)))
      throw foreign();
    if (this.kind.layer) state.shared ??= this.kind.layer.shared();
    else if (state.term) throw foreign();
    const switches = this.#switches.filter(({ position }) => !thrown.has(failedSwitchAt(position)));
    member.replica.version = Math.max(this.#version, ...switches.map(({ version }) => version));
    return { member, cursor: this.#cursor, state, systemState: systemStateOf(member) };
  }
}
