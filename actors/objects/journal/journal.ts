/**
 * The coordinator's copy of one journal, while its method runs (rules I1 and I2).
 *
 * Invariants: no two entries have one id, and an id that has had an effect is never given again. Changes reach the
 * replicas in their order, so a call is never there without the answers that came before it.
 */
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Invocation } from '../coordinator/invocation.js';
import { assert } from '../model/assert.js';
import { rememberedFor } from '../model/lasting.js';
import { type Cause, digestOf, type Origin, packOrigin, seriesId } from '../model/origin.js';
import {
  bytesOf,
  type Entry,
  isEffective,
  type JournalHead,
  type JournalRecord,
  type JournalRow,
  type Subject,
} from '../replica/records/journals.js';
import { isWithheld } from '../replica/withheld.js';

/** Gives rising tickets. They follow the clock, so that a later journal of the same call has higher ones too. */
export class Tickets {
  #last = 0;

  constructor(private readonly now: () => number) {}

  /** A new ticket, above this one. */
  above(ticket: number): number {
    this.#last = Math.max(this.#last + 1, ticket + 1, 1000 * Math.floor(this.now()));
    return this.#last;
  }
}

/** One journal. */
export class Journal {
  readonly entries = new Map<string, Entry>();
  origin: Origin;
  /** See {@link JournalHead}. */
  attempt = 0;
  generation: number;
  resumptions = 0;
  initial: Packed | undefined;
  /** `Cause.attempt` of the last run, if this one is its retry. */
  endedAttempt: number | undefined;
  /** True once the replicas have it, or will. */
  isStored = false;
  bytes: number;
  /** Its size at its last failure, which its user's quota has. */
  chargedBytes = 0;
  /** True if its object was removed after its call had begun. It is certain after {@link readBack}. */
  hasOutlived = false;
  /** True for an operator's retry of a call whose caller has gone. */
  isOrphan = false;
  /** Undefined while the replicas lack the present head. */
  #head: JournalHead | undefined;
  readonly #changed = new Set<Entry>();
  readonly #dropped: string[] = [];
  /** The ids that earlier runs have given. */
  readonly #taken = new Set<string>();
  /** How often this run has asked for each subject, and the last number that it has given in each series. */
  readonly #counts = new Map<string, number>();
  #clock = 0;

  constructor(
    readonly coordinator: Coordinator,
    readonly activation: Activation,
    readonly outer: Invocation,
    readonly tickets: Tickets,
  ) {
    const { origin, source, generation = 0, call } = outer;
    const from = coordinator.env.now();
    const until = from + rememberedFor(coordinator.type, origin);
    this.origin = source.kind === 'key' && origin.kind === 'keyed' ? { ...origin, keyUse: { from, until } } : origin;
    this.generation = generation;
    this.bytes = sizeOf(call);
  }

  /** The titles of the entries that have had effects, or may have. */
  get tookEffect(): string[] {
    return [...this.entries.values()].filter(isEffective).map(({ title }) => title);
  }

  /** Takes on what earlier runs have left. All of it is written again, since a failed journal may expire meanwhile. */
  load({ head, entries, failure, hasOutlived = false }: JournalRecord, { keyUse, attempt }: Cause): void {
    if (failure && failure.next !== 'resume') this.endedAttempt = attempt;
    if (this.origin.kind === 'keyed' || this.origin.kind === 'inner') this.origin = { ...this.origin, keyUse };
    this.attempt = head.attempt;
    this.generation = head.generation;
    this.initial = head.initial;
    this.hasOutlived = hasOutlived;
    this.isStored = true;
    for (const entry of entries.values()) {
      this.#add({ ...entry });
      this.#taken.add(entry.id);
      this.#clock = Math.max(this.#clock, entry.madeAt, entry.answeredAt ?? 0);
    }
    if (failure) this.chargedBytes = this.bytes;
  }

  /** Call it when the opening is confirmed. Only then does the replica show a removal that came just before. */
  readBack(): Promise<void> | void {
    const read = (): JournalRow | undefined => this.coordinator.rows.journals.get(this.origin.id);
    return this.coordinator.load(read, () => {
      const row = read();
      this.hasOutlived = row !== undefined && (row.hasOutlived === true || isWithheld(row));
      this.isOrphan = row?.orphan !== undefined;
    });
  }

  /** The time of the next event. */
  tick(): number {
    this.#clock += 1;
    return this.#clock;
  }

  /** The entry for the run's next call, read or step with this subject. */
  entryFor(subject: Subject, user = ''): { readonly entry: Entry; readonly isNew: boolean } {
    const { type, address, method, digest } = subject;
    const equal = digestOf(JSON.stringify([type, address, method, digest, user]), 12);
    const name = `${equal}#${this.#count(equal)}`;
    const known = this.entries.get(name);
    if (known) return { entry: known, isNew: false };
    const entry: Entry = {
      ...subject,
      name,
      id: type === 'read' ? '' : this.#newId(subject),
      ticket: this.tickets.above(0),
      attempt: this.attempt,
      verdict: 'none',
      madeAt: this.tick(),
    };
    this.#add(entry);
    return { entry, isNew: true };
  }

  /** Changes an entry. The replicas learn of that with the next {@link stage}. */
  update(entry: Entry, change: Partial<Entry>): void {
    this.bytes -= bytesOf(entry);
    Object.assign(entry, change);
    this.bytes += bytesOf(entry);
    this.#changed.delete(entry);
    this.#changed.add(entry);
  }

  /** Forgets entries before a run begins. */
  drop(entries: readonly Entry[]): void {
    assert(this.#counts.size === 0, 'no entry is dropped under a run');
    for (const entry of entries) {
      this.entries.delete(entry.name);
      this.#changed.delete(entry);
      this.#taken.delete(entry.id);
      this.#dropped.push(entry.name);
      this.bytes -= bytesOf(entry);
    }
  }

  /** Adds all changes to the key's next commits. A large journal takes several. */
  stage(): JournalRecord {
    const { coordinator, activation, entries } = this;
    const { id } = this.origin;
    if (!this.#head) {
      const { attempt, generation, resumptions, initial } = this;
      const { call, source, beforeJournal } = this.outer;
      const origin = packOrigin(coordinator.env.codec, this.origin);
      this.#head = { call, origin, source, initial, attempt, generation, resumptions };
      this.isStored = true;
      beforeJournal?.(activation);
      const open = { kind: 'journal-open', id, head: this.#head, dropped: this.#dropped } as const;
      coordinator.stage(activation, this.hasOutlived && entries.size > 0 ? [open, { kind: 'outlived', id }] : [open]);
    }
    for (const entry of this.#changed)
      coordinator.stage(activation, [{ kind: 'journal-entry', id, entry: { ...entry } }]);
    this.#changed.clear();
    return { key: activation.key, head: this.#head, entries };
  }

  #add(entry: Entry): void {
    this.entries.set(entry.name, entry);
    this.#changed.add(entry);
    this.bytes += bytesOf(entry);
  }

  #count(what: string): number {
    const count = (this.#counts.get(what) ?? 0) + 1;
    this.#counts.set(what, count);
    return count;
  }

  /** The first generation adds nothing to the ids, so that stored memos of a run without a journal answer its calls. */
  #newId({ address, method }: Subject): string {
    const { origin, generation } = this;
    const series = seriesId(generation === 0 ? origin.id : `${origin.id}/${generation}`, address, method);
    for (;;) {
      const id = `${series}.${this.#count(series)}`;
      if (!this.#taken.has(id)) return id;
    }
  }
}
