/** The state of a map with `whenCut: 'both'`. It tracks the origin of each entry, so that two states can merge. */
import type { Packed } from '../../../storage/codec/packed.js';
import { dueMax, nextStamp, rowsOf, type Saved } from '../../link/machine.js';
import { StoredEntry, type EntryMessage } from '../entry.js';
import { type KeyChange, MapState, type MapOp, type MapMachineContext } from '../state.js';
import { choose, type MergeCandidate, type Combine, inheritedMax, keepsVersion } from './choosing.js';
import { Deletions } from './deletions.js';
import { Knowledge, type WriteOrigin, untouched, type WriteId } from './knowledge.js';

type MapHead = Parameters<MapState['loadHead']>[0] & {
  readonly knowledge: object;
  readonly cleared: WriteOrigin | undefined;
  readonly rule: string;
};
type OriginRow = readonly [key: string, origin: WriteOrigin];

const mayFail = new Set<MapOp[0]>(['set', 'replace', 'update', 'add', 'touch', 'many', 'seed']);

/** The options that all replicas must share, in words. */
export function ruleOf(combine: Combine | undefined): string {
  return `whenCut: 'both' and ${combine ? 'a' : 'no'} merge function`;
}

/** The state machine of a map that can merge. */
export class PartitionableMap extends MapState {
  readonly origins = new Map<string, WriteOrigin>();
  readonly deletions = new Deletions();
  readonly knowledge = new Knowledge();
  /** How the group merges, in words. A replica with another rule must not take part. */
  rule: string;
  readonly #combine: Combine | undefined;
  /** The operation that is being applied. */
  #kind: MapOp[0] = 'get';
  #id: WriteId = ['', 0];

  constructor(combine?: Combine) {
    super();
    this.#combine = combine;
    this.rule = ruleOf(combine);
  }

  override apply(op: MapOp, session: string, turn: MapMachineContext): unknown {
    const { version } = this;
    this.#kind = op[0];
    this.#id = this.knowledge.next(session);
    const result = super.apply(op, session, turn);
    if (op[0] === 'delete') this.deletions.add(op[1], { at: this.#nextVersion(turn), writes: [this.#id] });
    else if (op[0] === 'clear') {
      this.origins.clear();
      this.deletions.addAll({ at: this.#nextVersion(turn), writes: [this.#id] });
    } else if (this.version === version && mayFail.has(op[0])) this.knowledge.refuse(this.#id);
    return result;
  }

  override drop(sessions: ReadonlySet<string>, turn: MapMachineContext): void {
    super.drop(sessions, turn);
    for (const session of sessions) this.knowledge.open.delete(session);
    this.knowledge.tidy(this.#allOrigins());
  }

  /** How many of a session's operations this state contains. Shows whether its open calls may have taken effect. */
  applied(session: string): number {
    return this.knowledge.sessions.get(session)?.count ?? 0;
  }

  /** Takes in the state of another side. Yields between steps, and asks for a turn for each. */
  *merge(other: this, nextTurn: () => MapMachineContext): Iterable<void> {
    this.version = Math.max(this.version, other.version);
    this.isSeeded ||= other.isSeeded;
    let [turn, count] = [nextTurn(), 0];
    for (const key of this.#keysWith(other)) {
      this.#mergeKey(key, other, turn);
      if (++count % dueMax > 0) continue;
      yield;
      turn = nextTurn();
    }
    this.deletions.learn(other.deletions, this.entries);
    this.knowledge.learn(other.knowledge);
    this.evict(turn);
  }

  override save(): Saved {
    const { head, rows } = super.save();
    const { knowledge, deletions, origins, rule } = this;
    const keys = [...origins.keys(), ...deletions.byKey.keys()];
    const values = [...origins.values(), ...deletions.byKey.values()];
    function* allRows(): Iterable<unknown> {
      yield* rows;
      yield* rowsOf(keys, (key, at) => [key, values[at]]);
    }
    const more = { knowledge: structuredClone(knowledge), cleared: deletions.ofAll, rule };
    return { head: { ...(head as object), ...more }, rows: allRows() };
  }

  override loadHead(head: MapHead): void {
    super.loadHead(head);
    Object.assign(this.knowledge, head.knowledge);
    this.deletions.ofAll = head.cleared;
    this.rule = head.rule;
  }

  override loadRow(row: EntryMessage | OriginRow): void {
    if (row.length !== 2) super.loadRow(row);
    else if (this.entries.has(row[0])) this.origins.set(...row);
    else this.deletions.add(...row);
  }

  protected override put(
    key: string,
    data: Packed,
    end: number,
    old: StoredEntry | undefined,
    turn: MapMachineContext,
  ): void {
    this.#setOrigin(key, this.#nextOrigin(key, turn));
    super.put(key, data, end, old, turn);
  }

  protected override remove(entry: StoredEntry, why: KeyChange[0], turn: MapMachineContext): void {
    this.origins.delete(entry.key);
    super.remove(entry, why, turn);
  }

  /** Neither a touch nor an initial entry may undo a write of another side. */
  #nextOrigin(key: string, { time }: MapMachineContext): WriteOrigin {
    const [kind, id] = [this.#kind, this.#id];
    const base = kind === 'add' || kind === 'touch' ? this.origins.get(key) : undefined;
    const at = kind === 'seed' ? 0 : nextStamp(this.version, time);
    if (!base) return { at, writes: [id] };
    const { writes } = untouched(base);
    if (kind === 'touch') return { at: base.at, writes: [...writes, id], isTouched: true };
    return { at, writes: [...writes.filter(([session]) => session !== id[0]).slice(-inheritedMax), id] };
  }

  /** Each key of the two maps once, although the caller changes this map meanwhile. */
  *#keysWith({ entries }: this): Iterable<string> {
    for (const key of this.entries.keys()) if (!entries.has(key)) yield key;
    yield* entries.keys();
  }

  #mergeKey(key: string, other: this, turn: MapMachineContext): void {
    const old = this.entries.get(key);
    const [own, theirs] = [this.#claim(key, other, turn), other.#claim(key, this, turn)];
    const winner = choose(key, own, theirs, this.#combine);
    if (!winner?.entry) return old && this.remove(old, own?.entry ? 'deleted' : 'expired', turn);
    const { data, version, expiresAt } = winner.entry;
    const keeps = keepsVersion(winner, winner === own ? theirs : own);
    if (keeps && winner === own) return;
    this.#setOrigin(key, winner.origin);
    this.adopt(new StoredEntry(key, data, keeps ? version : this.#nextVersion(turn), expiresAt), old, turn);
  }

  #claim(key: string, { knowledge }: this, { time }: MapMachineContext): MergeCandidate | undefined {
    const entry = this.entries.get(key);
    if (entry && entry.expiresAt > 0 && entry.expiresAt <= time) return undefined;
    const origin = entry ? this.origins.get(key) : this.deletions.unseenBy(knowledge, key);
    if (!origin) return undefined;
    const isNew = !knowledge.hasSeen(origin);
    return { entry, origin, isNew, isChanged: isNew && !knowledge.hasSeen(untouched(origin)) };
  }

  #setOrigin(key: string, origin: WriteOrigin): void {
    this.origins.set(key, origin);
    this.deletions.forget(key);
  }

  #nextVersion({ time }: MapMachineContext): number {
    return (this.version = nextStamp(this.version, time));
  }

  *#allOrigins(): Iterable<WriteOrigin> {
    yield* this.origins.values();
    yield* this.deletions.byKey.values();
    if (this.deletions.ofAll) yield this.deletions.ofAll;
  }
}
