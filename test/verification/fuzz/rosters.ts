/** The fuzz target of a domain with voters: packets with a roster, reports with a copy, and votes of format 2. */
import assert from 'node:assert/strict';
import type { DomainId } from '../../../lib/ids.js';
import { readVotes, writeVotes } from '../../../lib/membership/restart/votes-form.js';
import { formerNodeOf } from '../../../lib/node/former.js';
import type { FormerNode } from '../../../lib/state/options.js';
import { Malformed } from '../../../lib/wire/bytes.js';
import { act, at, crash, createNetwork, join, multicast, replicated, run, start } from '../../lib/network.js';
import type { Network } from '../../lib/network.js';
import type { Target } from './fuzz.js';
import { momentOf, takeInAt, type Moment } from './moments.js';

const kinds = ['call', 'present', 'fetch', 'config-snapshot', 'report', 'install', 'heartbeat'];

function startVoter(net: Network, name: string, taken: readonly Uint8Array[], former?: FormerNode): void {
  const member = start(net, name, { voters: 3, hasFolder: true, ...(former && { former, isReturning: true }) });
  act(net, member, { kind: 'inherited', taken, others: [], isDamaged: false });
}

function votesOf(net: Network, name: string): Uint8Array[] {
  return at(net, name).told.flatMap((effect) => (effect.kind === 'votes' ? [effect.bytes] : []));
}

/** The only member of a group is excluded, and comes back with its copy. Then a recovery round replaces the others. */
function record(): { moments: Moment[]; votes: Uint8Array[] } {
  const net = createNetwork();
  for (const name of ['a', 'b', 'c']) startVoter(net, name, []);
  run(net, 3000);
  for (const group of ['g', 'alone']) join(net, 'c', group);
  join(net, 'a', 'kept', { ...replicated, mode: 'durable' });
  const blank = { incarnation: 101, isDamaged: false, domain: 'a#101' as DomainId, copy: null, served: [] };
  act(net, at(net, 'a'), { kind: 'logs', group: 'kept', logs: [blank] });
  run(net, 300);
  multicast(net, 'c', 'tea');
  run(net, 100);
  const c = at(net, 'c');
  net.rule = ({ from, to }) => (from === c.address || to === c.address ? 'drop' : 'pass');
  run(net, 3000);
  join(net, 'a', 'g');
  run(net, 300);
  const votes = votesOf(net, 'a').slice(-2);

  const found = new Map<string, Moment>();
  net.rule = (sent) => {
    const kind = kinds.find((one) => sent.holds.some((held) => held.endsWith(one)));
    const victim = [...net.members.values()].find(({ address }) => address === sent.to);
    const key = `${kind ?? ''} ${sent.bytes.length >> 4}`;
    if (kind && victim && !found.has(key)) found.set(key, momentOf(kind, net, victim, sent));
    return 'pass';
  };
  const [ofB, ofC] = [votesOf(net, 'b').slice(-1), votesOf(net, 'c').slice(-1)];
  while (c.node.copies.size === 0 && net.now < 20_000) run(net, 10);
  const former = formerNodeOf(c.node, false);
  crash(net, 'c');
  startVoter(net, 'c', ofC, former);
  join(net, 'c', 'g');
  run(net, 1500);
  for (const name of ['a', 'b']) crash(net, name);
  startVoter(net, 'b', ofB);
  run(net, 3000);

  const moments = [...found.values()];
  assert.deepEqual(new Set(moments.map(({ kind }) => kind)), new Set(kinds));
  assert(former.copies.has('g'), 'a copy to report');
  const last = readVotes(votes.at(-1)!);
  assert(last.isUnwritten && last.config?.roster?.vacant.length && last.config.roster.holders[0]?.groups.length === 2);
  return { moments, votes };
}

function takeVotes(bytes: Uint8Array): void {
  let votes;
  try {
    votes = readVotes(bytes);
  } catch (error) {
    if (error instanceof Malformed) return;
    throw error;
  }
  assert.doesNotThrow(() => readVotes(writeVotes(votes)));
  const net = { ...createNetwork(), incarnations: 1_000_000 };
  startVoter(net, 'a', [bytes]);
  startVoter(net, 'c', []);
  run(net, 600);
}

let recorded: ReturnType<typeof record> | undefined;

/** The first byte of an input names a moment, or says that votes follow. */
export const rosters: Target = {
  name: 'rosters',
  shows: 'states with a roster, reports with a copy and votes of format 2, to voters',
  bytesMax: 4096,
  words: [[0xff, 0xff, 0xff, 0xff, 0x7f]],
  seeds() {
    const { moments, votes } = (recorded ??= record());
    return [
      ...moments.map(({ items }, i) => Uint8Array.of(i, ...items)),
      ...votes.map((bytes) => Uint8Array.of(0xff, ...bytes)),
    ];
  },
  run(input) {
    const { moments } = (recorded ??= record());
    if (input[0] === 0xff) takeVotes(input.subarray(1));
    else takeInAt(moments[(input[0] ?? 0) % moments.length]!, input.subarray(1));
  },
};
