/**
 * One shard's term, as its layer sees it. It ends when this node stops coordinating the group, or a split takes the shard
 * away.
 */
import { setMaxListeners } from 'node:events';
import { must } from '../../../lib/assert.js';
import { sendsBytesMax, sendsMax } from '../../../lib/limits.js';
import { outboxSharesOf } from '../../groups/host/replica/system-state.js';
import { addressOf } from '../../groups/member/composing/effects.js';
import { isHeld } from '../../groups/member/composing/hold.js';
import { isActor } from '../../groups/messages/references.js';
import type { Connection, Term } from '../layer.js';
import { epochOf } from '../shard/splitting.js';
import { type Part, partAt } from '../shard/state.js';
import { Service } from './servers.js';
import type { Tenure } from './tenure.js';
import { isCopied } from '../shard/holding.js';

/** A term of this node. */
export class OwnTerm extends Service implements Term<unknown, unknown, unknown> {
  onConnection?: (connection: Connection) => void;
  onApply?: (key: string) => void;
  readonly copy: Term<unknown, unknown, unknown>['copy'];
  #lastPart: Part;

  constructor(
    private readonly tenure: Tenure,
    readonly shard: number,
    offset: number,
    readonly wasBlank: boolean,
  ) {
    super(tenure.sharding, tenure.member, offset);
    // many parts of a layer listen for the end of the term
    setMaxListeners(32, this.signal);
    this.#lastPart = must(partAt(this.state, offset), 'the part of a new term');
    const { copied } = this.#lastPart;
    // the term outlives an operator's release for a moment, and nothing may overtake the released work then
    const holds = (stamp: number): boolean => tenure.isHeld && (!isHeld(this.member) || isCopied(this.#part, stamp));
    this.copy = copied && { mark: copied.mark, isHeld: tenure.isHeld, holds };
  }

  /** The layer may go on for a moment after a split. It must not find the shard empty then. */
  get #part(): Part {
    this.#lastPart = partAt(this.state, this.offset) ?? this.#lastPart;
    return this.#lastPart;
  }

  get groupEnd(): number {
    return this.shard - this.offset + 1 + (this.state.others?.length ?? 0);
  }

  get epoch(): string {
    return epochOf(this.member, this.state);
  }

  get firstEpoch(): string {
    return this.#part.firstEpoch ?? this.state.history?.origin ?? this.epoch;
  }

  get version(): number {
    return this.replica.version;
  }

  get shared(): unknown {
    return this.#part.shared;
  }

  get backlog(): number {
    const { unconfirmed = 0, unconfirmedWeight = 0 } = this.replica.systemState ?? {};
    return (
      (2 * Math.max(unconfirmed / sendsMax, unconfirmedWeight / sendsBytesMax)) /
      outboxSharesOf(this.replica.systemState)
    );
  }

  override check(isWanted = true): boolean {
    return super.check(isWanted && this.tenure.check());
  }

  accept(connection: Connection): void {
    this.onConnection?.(connection);
  }

  stateOf(key: string): unknown {
    const { actors } = this.#part;
    // a later claim may have moved the states into a store, and no method must run without its state
    if (actors.size === 0) this.check();
    return actors.get(key);
  }

  keys(): Iterable<string> {
    return this.#part.actors.keys();
  }

  addressOf(target: unknown, message: unknown): ReturnType<typeof addressOf> {
    return isActor(target) ? { group: '', message: [target, message] } : addressOf(this.member.host, target, message);
  }

  commit(key: string, commit: unknown): void {
    this.tenure.commit(this.offset, key, commit);
  }

  confirmed(): Promise<boolean> {
    return this.tenure.confirmed().then((isSafe) => this.check(isSafe));
  }
}
