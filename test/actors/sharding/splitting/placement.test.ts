/** The placement's part in a split, without nodes: rules Z14 and Z16. */
import test from 'ava';
import type { History, Range } from '../../../../actors/sharding/history.js';
import { applyToPlacement, takeMembers } from '../../../../actors/sharding/placement/actor.js';
import {
  emptyPlacement,
  isLost,
  type PlacementMessage,
  type ReplicaStatus,
} from '../../../../actors/sharding/placement/state.js';

const historyOf = (origin: string, range: Range): History => ({ origin, points: [[origin, 1]], ...range });
const whole = historyOf('p', { width: 2 });
const parting = historyOf('p', { width: 1, isParting: true });
const founded = historyOf('c', { width: 1 });

/** The placement of two durable shards on the hosts a, b and c. */
class Table {
  readonly state = emptyPlacement();

  /** `firsts`: the groups in the ledger. */
  constructor(firsts: readonly number[] = []) {
    for (const node of 'abc') this.join(node, firsts);
  }

  get child() {
    return this.state.slots[1]!;
  }

  take(id: string, message: PlacementMessage): this {
    applyToPlacement(this.state, message, { from: { id }, time: 1, name: 'n' } as never);
    return this;
  }

  join(node: string, firsts: readonly number[]): this {
    const terms = { shards: 2, isDurable: true, replicas: 3, waitsForHolders: true, moves: 2, rebalanceAfter: 9 };
    const hello = { terms, zone: '', machine: '', begun: firsts, table: { name: 'n', firsts } };
    return this.take(node, { kind: 'report', node, hello, isLeaving: false, shards: [] });
  }

  report(nodes: string, shard: number, status: ReplicaStatus, more = {}): this {
    for (const node of nodes)
      this.take(node, { kind: 'report', node, isLeaving: false, shards: [[shard, status]], ...more });
    return this;
  }

  keepOnly(nodes: string): this {
    takeMembers(this.state, new Set(nodes));
    return this;
  }
}

const held = (): Table => new Table().report('abc', 0, whole);
const split = (): Table => held().report('a', 0, parting);
const clearing = (): Table => split().keepOnly('bc').report('bc', 1, 'stuck');
const cleared = { kind: 'cleared', shard: 1, node: 'b' } as const;

test('the table has the groups of the ledger, unless a record covers them', (t) => {
  t.is(new Table([0, 1]).child.phase, 'begun');
  t.is(held().join('d', [1]).report('d', 1, founded).child.phase, 'inside');
});

test('a late report does not take a split back', (t) => {
  t.like(split().report('b', 0, whole).state.slots[0], { recorded: { width: 1, isParting: true } });
});

test('a child gathers at the holders of its parent until all have it', (t) => {
  const table = held().join('d', []).report('a', 0, parting);
  t.deepEqual(table.child.staying.toSorted(), [...'abc']);
  t.true(table.report('ab', 1, founded).child.isGathering);
  t.falsy(table.report('c', 1, founded).child.isGathering);
});

test('a child does not open at one holder while its parent has more', (t) => {
  t.true(split().report('a', 1, founded).report('bc', 1, 'stuck').child.isGathering);
});

test('a child that loses its holders as it gathers may have another origin', (t) => {
  const table = split().report('a', 1, founded).keepOnly('bc');
  t.deepEqual(table.report('b', 1, historyOf('again', { width: 1 })).child.holders, ['b']);
});

test('a child that may have served is never cleared', (t) => {
  const inLedger = new Table([0, 1]).report('abc', 0, parting);
  const withLog = new Table().report('c', 0, null, { logs: [1] }).report('abc', 0, parting);
  for (const table of [inLedger, withLog]) t.is(table.report('abc', 1, 'stuck').child.clearer, undefined);
});

test('a clearer that dies is replaced', (t) => {
  t.is(clearing().child.clearer, 'b');
  t.is(clearing().keepOnly('c').report('c', 1, 'stuck').child.clearer, 'c');
});

test('reports from before the end of a clearing do not count', (t) => {
  const table = clearing();
  t.deepEqual(table.report('c', 1, founded).child.holders, []);
  t.deepEqual(table.take('b', cleared).report('c', 1, founded).child.holders, []);
  t.deepEqual(table.report('c', 1, founded, { clearings: 1 }).child.holders, ['c']);
});

test('a child stays lost if its parent is given up during a clearing', (t) => {
  const table = clearing().report('bc', 0, 'stuck').take('b', { kind: 'give-up', shard: 0 });
  t.true(isLost(table.take('b', cleared).child));
});

test('a copy of the placement forgets that a child gathers', (t) => {
  t.deepEqual(takeMembers(split().state, new Set()).slots, []);
});
