/** KEY-HISTORY and KEY-KEPT accept good traces, and notice each way to break them. */
import test from 'ava';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { parseTrace } from '../../../../actors/operations/checker/parse.js';

const shard = 'carts+0of2';

/** Writes the records of a run. */
class Run {
  readonly records: Traced[] = [];
  readonly #counts = new Map<string, number>();
  readonly #views = new Map<string, { readonly g: string; readonly v: string }>();

  add(p: string, fields: object): this {
    this.records.push({ t: this.records.length, p, g: shard, ...this.#views.get(p), ...fields } as Traced);
    return this;
  }

  /** The process begins a group alone. */
  found(p: string, k: number, g = shard): this {
    this.#views.set(p, { g, v: String(k) });
    return this.add(p, { e: 'view', k, m: [p], primary: true, prev: null, joined: [p], left: [], dom: 'd' });
  }

  /** The process goes on with a copy of another's state as it is now. */
  copy(from: string, to: string): this {
    const h = `bytes ${this.records.length}`;
    return this.add(from, { e: 'saved', c: from, i: this.#counts.get(from) ?? 0, h }).add(to, {
      e: 'loaded',
      c: to,
      h,
    });
  }

  /** The key `zoe` is of the second shard. */
  apply(p: string, pos: number, k: string): this {
    return this.step(p, pos, { e: 'keyed', k, ...(k === 'zoe' && { s: 1 }) });
  }

  step(p: string, pos: number, fields: object): this {
    const i = this.#counts.get(p) ?? 0;
    this.#counts.set(p, i + 1);
    return this.add(p, { c: p, i, dom: 'd', pos, time: 0, ...fields });
  }

  /** The process applies a request, whose client gets this outcome. */
  serve(p: string, pos: number, k: string, outcome = 'ok'): this {
    const r = `z#1:${this.records.length}`;
    this.add(p, { e: 'deliver', id: `${p}:${pos}`, o: 'total', u: true, pos, h: '', r }).apply(p, pos, k);
    return this.add('z#1', { e: 'asked', g: this.#views.get(p)?.g, r, outcome, got: [], missing: [] });
  }

  get faults(): string[] {
    const { violations } = check(this.records);
    return violations.flatMap(({ property, sentence }) => (/^KEY/.test(property) ? `${property}: ${sentence}` : []));
  }
}

const begun = (): Run => new Run().found('a#1', 1).serve('a#1', 1, 'ann');
const lost = `KEY-KEPT: ${shard} confirms two messages, each in a state that lacks the other`;
const forked = `KEY-HISTORY: key ann of ${shard} has two histories`;

test('a shard may go on from a copy that has all confirmed messages', (t) => {
  const run = begun().found('b#1', 2).copy('a#1', 'b#1').serve('a#1', 2, 'ann', 'failed').serve('b#1', 1, 'ann');
  t.deepEqual(run.faults, []);
  t.like(check(run.records).antecedents, { 'KEY-HISTORY': 3, 'KEY-KEPT': 2 });
});

test('a shard that begins empty loses a message, and gives a key two histories', (t) => {
  t.deepEqual(begun().found('b#1', 2).serve('b#1', 1, 'bob').faults, [lost]);
  t.deepEqual(begun().found('b#1', 2).serve('b#1', 1, 'ann').faults, [forked, lost]);
});

test('so does one that goes on from an outdated copy', (t) => {
  const run = begun().found('b#1', 2).copy('a#1', 'b#1').serve('a#1', 2, 'ann').serve('b#1', 1, 'ann');
  t.deepEqual(run.faults, [forked, lost]);
});

test('of several saves with one hash, a copy comes from the last before its first step', (t) => {
  const save = (i: number) => ({ e: 'saved', c: 'a#1', i, h: 'same' });
  const run = begun().add('a#1', save(0)).add('a#1', save(1)).serve('a#1', 2, 'ann', 'failed').add('a#1', save(2));
  t.deepEqual(run.found('b#1', 2).add('b#1', { e: 'loaded', c: 'b#1', h: 'same' }).serve('b#1', 2, 'ann').faults, []);
});

test('an empty state that confirms nothing does no harm', (t) => {
  t.deepEqual(begun().found('b#1', 2).serve('b#1', 1, 'ann', 'refused').faults, []);
});

test('to give a shard up excuses one loss of that shard', (t) => {
  const givenUp = (g: string) =>
    begun().found('b#1', 2).add('b#1', { e: 'given-up', g, f: 'f' }).serve('b#1', 1, 'bob');
  t.deepEqual(givenUp(shard).faults, []);
  t.deepEqual(givenUp('carts+1of2').faults, [lost]);
  t.deepEqual(givenUp(shard).found('c#1', 3).serve('c#1', 1, 'cat').faults, [lost]);
});

test('the loss of the placement excuses a shard in memory, and only forcing a durable one', (t) => {
  const restarted = () => begun().found('p#1', 1, 'carts').found('p#2', 2, 'carts').found('b#1', 2);
  const resumed = { e: 'resumed', dom: 'd', pos: 0, from: null, fromView: null, fromDom: null };
  const resume = (forced: boolean) => restarted().add('b#1', { ...resumed, forced });
  t.deepEqual(restarted().serve('b#1', 1, 'bob').faults, []);
  t.deepEqual(resume(false).serve('b#1', 1, 'bob').faults, [lost]);
  t.deepEqual(resume(true).serve('b#1', 1, 'bob').faults, []);
});

test('an excuse names its messages, and covers none that come after its cause', (t) => {
  const early = new Run().found('p#1', 1, 'carts').found('p#2', 2, 'carts').found('a#1', 3).serve('a#1', 1, 'ann');
  const run = early.found('b#1', 5).serve('b#1', 1, 'bob');
  t.deepEqual(run.faults, [lost]);
  t.deepEqual(run.found('p#3', 4, 'carts').faults, []);
  t.like(check(run.records).excused, [
    { sentence: 'its placement was lost too', events: [{ k: 'ann' }, { k: 'bob' }] },
  ]);
});

test('across lineages too, a loss excuses only a fork that it can have caused', (t) => {
  const faultsOf = ({ records }: Run) => {
    const run = new Run();
    for (const record of records) run.add(record.p, record.p === 'b#1' ? { ...record, dom: 'e' } : record);
    return run.faults;
  };
  const givenUp = { e: 'given-up', f: 'f' };
  const early = new Run().found('a#1', 1).add('a#1', givenUp).serve('a#1', 1, 'ann');
  t.deepEqual(faultsOf(early.found('b#1', 1).serve('b#1', 1, 'bob')), [lost]);
  t.deepEqual(faultsOf(begun().found('b#1', 1).serve('b#1', 1, 'bob').add('b#1', givenUp)), [lost]);
  t.deepEqual(faultsOf(begun().found('b#1', 1).add('b#1', givenUp).serve('b#1', 1, 'bob')), []);
  const beside = new Run().found('a#1', 1).found('b#1', 1).add('b#1', givenUp).serve('b#1', 1, 'bob');
  t.deepEqual(faultsOf(beside.serve('a#1', 1, 'ann')), []);
});

test('a key is in one shard', (t) => {
  for (const other of ['carts+1of2', 'carts+0of3'])
    t.deepEqual(begun().found('b#1', 2, other).serve('b#1', 1, 'ann').faults, [
      `KEY-HISTORY: key ann is in ${shard} and ${other}`,
    ]);
  t.deepEqual(begun().found('b#1', 2, 'users+1of2').serve('b#1', 1, 'ann').faults, []);
});

test('all replicas give a key the same messages', (t) => {
  const run = () => new Run().found('a#1', 1).found('b#1', 1).apply('a#1', 1, 'ann').apply('a#1', 2, 'ann');
  t.deepEqual(run().apply('b#1', 1, 'ann').apply('b#1', 2, 'ann').faults, []);
  t.deepEqual(run().apply('b#1', 2, 'ann').faults, [
    `KEY-HISTORY: the replicas of ${shard} differ in the past of key ann`,
  ]);
});

test('a copy in memory that resumes gives its undelivered messages positions of its own', (t) => {
  const rest = { e: 'keyed', c: 'b#1', i: 0, dom: 'd', pos: 1, time: 0, k: 'bob', replayed: true };
  t.deepEqual(begun().found('b#1', 1).add('b#1', rest).faults, []);
});

test('a state from before the traces is judged only by what follows', (t) => {
  const run = begun().found('b#1', 2).add('b#1', { e: 'loaded', c: 'b#1', h: 'of an old snapshot' });
  t.deepEqual(run.serve('b#1', 1, 'ann').faults, []);
});

const child = 'carts+1of2';
const split = { e: 'split', to: child, f: 'f', h: 'keys' };
const splitOff = { e: 'split-off', f: 'f', n: 3, h: 'keys' };
const parted = (): Run => begun().serve('a#1', 2, 'zoe').step('a#1', 3, split).found('b#1', 2, child);
const lostInSplit = [`KEY-HISTORY: key zoe of ${child} has two histories`, lost.replace(shard, child)];

test('a key changes its group by a split, and the parent goes on with the others', (t) => {
  t.deepEqual(parted().step('b#1', 0, splitOff).serve('b#1', 1, 'zoe').serve('a#1', 4, 'ann').faults, []);
  t.deepEqual(begun().serve('a#1', 2, 'zoe').found('b#1', 2, child).serve('b#1', 1, 'zoe').faults, lostInSplit);
});

test('the parent applies nothing for a key that it has split off', (t) => {
  t.deepEqual(parted().apply('a#1', 4, 'zoe').faults, [
    `KEY-HISTORY: ${shard} applies a message for key zoe, which it has split off`,
  ]);
});

test('a child begins empty only if it is given up', (t) => {
  t.deepEqual(parted().apply('b#1', 1, 'zoe').faults, [
    `KEY-HISTORY: key zoe has come from ${shard} to ${child} without its past`,
  ]);
  t.deepEqual(parted().add('b#1', { e: 'given-up', f: 'f' }).serve('b#1', 1, 'zoe').faults, []);
});

test('a child begins with the keys and the confirmed messages of its parent', (t) => {
  const other = parted().step('b#1', 0, { ...splitOff, h: 'other keys' });
  t.deepEqual(other.apply('b#1', 1, 'zoe').faults, [
    `KEY-HISTORY: ${child} does not begin with what ${shard} has split off`,
  ]);
  const stale = begun().found('c#1', 2).copy('a#1', 'c#1').serve('a#1', 2, 'zoe').step('c#1', 3, split);
  t.deepEqual(stale.found('b#1', 3, child).step('b#1', 0, splitOff).serve('b#1', 1, 'zoe').faults, lostInSplit);
});

test('a child that has served does not begin from the split again', (t) => {
  const run = parted().step('b#1', 0, splitOff).serve('b#1', 1, 'zoe');
  t.deepEqual(run.found('c#1', 3, child).step('c#1', 0, splitOff).serve('c#1', 1, 'zoe').faults, lostInSplit);
});

test('the parser takes the records, and names a missing field', (t) => {
  const { records } = begun().add('a#1', { e: 'given-up', f: 'f' });
  const parse = (all: object[]) => parseTrace('trace', all.map((record) => `${JSON.stringify(record)}\n`).join(''));
  t.true(parse(records).ok);
  t.like(parse(records.map((record) => (record.e === 'keyed' ? { ...record, k: 1 } : record))), {
    error: { reason: '"k" of keyed is not a string' },
  });
});
