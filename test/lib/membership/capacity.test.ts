/** However a domain's list of groups is filled, a joiner can get it. */
import test from 'ava';
import { type DomainId, type NodeId, nodeId } from '../../../lib/ids.js';
import { configBytesMax } from '../../../lib/limits.js';
import type { Control } from '../../../lib/membership/control.js';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import { messageBytes } from '../../../lib/membership/messages.js';
import { createLedger, followInLedger } from '../../../lib/membership/restart/ledger.js';
import { whyNoRoom, withinRoom } from '../../../lib/membership/capacity.js';
import type { Change, Config, GroupSettings } from '../../../lib/membership/configuration.js';
import { ordinary } from '../profiles.js';
import { secondTier } from '../../harness/tiers.js';

/** A domain of forty nodes, whose proposer takes whatever fits. */
function domainOf(settings: GroupSettings) {
  const nodes = Array.from({ length: 40 }, (_, i) => {
    const who = { name: `node-${i}`, incarnation: 2 ** 51 + i, address: `10.0.0.${i}:7000`, weight: 1, joined: 1 };
    return {
      ...who,
      id: nodeId(who.name, who.incarnation),
      process: '',
      metadata: '',
      ...ordinary,
      publicKey: '',
    };
  });
  const rules = { quorum: 'majority', heartbeat: 0, timeout: 0 } as const;
  let config: Config = { id: 'node-0#1' as DomainId, number: 100_000, rules, nodes, groups: new Map() };
  const m = { ledger: createLedger() } as Control;
  const decide = (changes: readonly Change[]) => {
    const before = config;
    config = applyConfigChange(config, { number: config.number + 1, changes: withinRoom(m, config, changes) });
    followInLedger(m.ledger, before, config);
  };
  const move = (kind: 'group-join' | 'group-leave', rank: number, groups: readonly string[]) =>
    decide(groups.map((group) => ({ kind, group, node: nodes[rank]?.id as NodeId, settings })));
  return {
    move,
    /** Has the first node open groups until one is refused. */
    fill(): string[] {
      for (let n = 0; config.groups.size === n; n += 500) {
        move(
          'group-join',
          0,
          Array.from({ length: 500 }, (_, i) => String(n + i).padEnd(200, 'g')),
        );
      }
      return [...config.groups.keys()];
    },
    whyNot: (group: string) => whyNoRoom(m, config, group, settings),
    fewestMembers: () => Math.min(...[...config.groups.values()].map(({ members }) => members.length)),
    bytes: () => messageBytes({ kind: 'config-snapshot', config, configChanges: [], ledger: m.ledger }),
  };
}

const plain = { kind: 'replicated', order: 'total', codec: 'cbor-2' } as const;

test('a full list has room for five members of each group, and refuses the member that is too much', (t) => {
  const domain = domainOf(plain);
  const groups = domain.fill();
  t.regex(domain.whyNot('another'.padEnd(200, 'g')) ?? '', /is full/);
  for (let rank = 1; rank < 5; rank++) domain.move('group-join', rank, groups);
  t.is(domain.fewestMembers(), 5);
  for (let rank = 5; rank < 10; rank++) domain.move('group-join', rank, groups);
  t.regex(domain.whyNot(groups[0] ?? '') ?? '', /is full/);
  t.true(domain.bytes() <= configBytesMax && domain.bytes() > 0.95 * configBytesMax, `${domain.bytes()} bytes`);
});

secondTier('the durable groups of a full list resume after all their members have gone', (t) => {
  const domain = domainOf({ ...plain, mode: 'durable' });
  const groups = domain.fill();
  for (let rank = 1; rank < 5; rank++) domain.move('group-join', rank, groups);
  for (let rank = 0; rank < 5; rank++) domain.move('group-leave', rank, groups);
  // one configuration change cannot create them all
  for (const rank of [5, 5, 6, 7, 8, 9]) domain.move('group-join', rank, groups);
  t.is(domain.fewestMembers(), 5);
  t.true(domain.bytes() <= configBytesMax, `${domain.bytes()} bytes`);
});
