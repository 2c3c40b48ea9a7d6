/** Tells the faults of a user's function from those of the library. */
import { nameOf } from '../../lib/ids.js';
import { ownerOfGroup } from '../../lib/shard-names.js';
import { keyOf } from '../operations/checker/copies.js';
import { type Violation, violationsMax } from '../operations/checker/finding.js';
import type { Traced } from '../../lib/trace/format.js';
import type { Of } from '../operations/checker/history.js';
import type { Host } from '../groups/host/host.js';
import { GuaranteeViolated, ReplicasDiffer } from './errors.js';

/** What a run has shown about the user's functions. */
export class Blame {
  /** The differences that the nodes have logged. */
  readonly noticed: ReplicasDiffer[] = [];
  /** True from the first `deploy` on. Without one, a test may let replicas differ for a while. */
  isRehearsing = false;
  /** The members, by view, at which a function of the user takes part in a transfer. */
  readonly #converting = new Set<string>();
  /** The digests with which members have entered views: by member, and the first of each view. */
  readonly #hashes = new Map<string, string>();
  readonly #firsts = new Map<string, Of<'hash'>>();
  /** The checker compares only those of members that go on. */
  readonly #unequal: Violation[] = [];
  readonly #transfers: Of<'state-in'>[] = [];

  constructor(private readonly seed: number) {}

  /** Takes a line of a node's log. */
  read(line: string): void {
    const group = /'(.*?)' (at .* differ in|.* the replay differs from the log in) /.exec(line)?.[1];
    if (group !== undefined) this.noticed.push(new ReplicasDiffer(group, {}, this.seed, line));
  }

  /** Takes a record of this node's trace. */
  see(record: Traced, host: Host | undefined): void {
    if (record.e === 'state-in') this.#transfers.push(record);
    if (record.e !== 'hash') return;
    const { p, g, v, h } = record;
    const member = host?.members.get(g);
    const { snapshot, restore, onView } = member?.behavior ?? {};
    if (restore || (!host?.shards.routes.has(g) && (snapshot || onView))) this.#converting.add(keyOf(p, g, v));
    const view = member?.replica.viewInfo;
    if (!member?.props.isCompared || view?.position !== record.pos) return;
    this.#hashes.set(keyOf(p, g, v), h);
    const first = this.#firsts.getOrInsertComputed(keyOf(g, view.domain, v), () => record);
    const sentence = `${first.p} and ${p} enter view ${v} with different states`;
    if (first.h !== h) this.#unequal.push({ property: 'STATE', sentence, events: [first, record] });
  }

  /** The error of a run, if it has one. The library is to blame unless differing functions explain all violations. */
  errorOf(checked: readonly Violation[], present?: ReplicasDiffer): Error | undefined {
    if (checked.length === 0 && !this.isRehearsing && !present) return undefined;
    const violations = [...checked, ...this.#unequal.slice(0, violationsMax)];
    const differences = [present ?? [], this.noticed, violations.flatMap((each) => this.#differenceIn(each))].flat();
    const groups = new Set(differences.map(({ group }) => ownerOfGroup(group)));
    const isExplained = (each: Violation): boolean => suspectsOf(each).some((group) => groups.has(ownerOfGroup(group)));
    if (violations.length > 0 && (!violations.every(isExplained) || this.#isTransferWrong()))
      return new GuaranteeViolated(violations, this.seed);
    return differences[0];
  }

  #differenceIn({ events: [one, other] }: Violation): ReplicasDiffer[] {
    if (one?.e !== 'hash' || !other) return [];
    const what = `the replicas of '${one.g}' at ${nameOf(one.p)} and ${nameOf(other.p)} differ in the state at position ${one.pos}`;
    return [new ReplicasDiffer(one.g, {}, this.seed, what)];
  }

  /** True if a joiner has begun with another state than its donor's, and only the library has touched that. */
  #isTransferWrong(): boolean {
    return this.#transfers.some(({ p, from, g, v }) => {
      const ends = [keyOf(p, g, v), keyOf(from, g, v)].filter((end) => !this.#converting.has(end));
      return new Set(ends.flatMap((end) => this.#hashes.get(end) ?? [])).size > 1;
    });
  }
}

/** The groups whose functions can cause this violation by differing. None can make a target take a send twice. */
function suspectsOf({ property, sentence, events }: Violation): string[] {
  const isAboutTimers = ['TIMER', 'KEY-HISTORY'].includes(property) && / differ in |never fires$/.test(sentence);
  return events.flatMap((event) => {
    if (event.e === 'taken') return /never posted$|lost the cause$/.test(sentence) ? event.from : [];
    if (event.e === 'timer' || event.e === 'keyed') return isAboutTimers ? event.g : [];
    return event.e === 'hash' || event.e === 'posted' ? event.g : [];
  });
}
