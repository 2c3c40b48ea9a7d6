/**
 * A node that `authorize` refuses enters neither the domain nor the group. It learns the reason, and disturbs nobody.
 */
import test from 'ava';
import { defaults } from '../../../lib/state/options.js';
import type { AccessRequest } from '../../../lib/membership/authorizing.js';
import { reasonOf } from '../../../lib/membership/authorizing.js';
import { World, p2pMessages } from './world.js';

const metadata = defaults.metadata.replace('{}', '{"role":"m"}');

test('a refused node learns the reason, even if the proposer dies', (t) => {
  const w = new World(1, { metadata });
  const claims: AccessRequest[] = [];
  w.authorize = (claim) => {
    claims.push(claim);
    return claim.name === 'd' ? 'no d here' : null;
  };
  for (const name of p2pMessages(3)) w.start(name);
  w.until('in', () => w.settled(), 3000);
  for (const gone of [null, 'a']) {
    if (gone !== null) w.crash(gone);
    const d = w.start('d');
    w.until('refused', () => !d.alive, 5000);
    t.like(d.outputs.at(-1), { kind: 'refused', why: 'no d here' });
    t.false([...w.processes.values()].some(({ membership }) => membership.admission.offers.size > 0));
  }
  w.until('settled', () => w.settled(), 5000);
  t.deepEqual((w.get('b').membership.config?.nodes ?? []).map(({ name, metadata }) => [name, metadata]).sort(), [
    ['b', metadata],
    ['c', metadata],
  ]);
  const asked = claims.find(({ name }) => name === 'd');
  t.like(asked, { kind: 'join', address: 'at-d', metadata });
  t.true(asked?.id.startsWith('d#'));
});

test('a member that a group refuses learns it, and still gets into other groups', (t) => {
  const w = new World(2);
  w.authorize = (claim) => (claim.kind === 'group' && claim.group === 'red' ? `not ${claim.name}` : null);
  for (const name of p2pMessages(3)) {
    w.start(name);
    w.until('in', () => w.settled(), 2000);
  }
  w.joinGroup('b', 'red');
  w.joinGroup('b', 'blue');
  const groups = () => [...(w.get('c').membership.config?.groups.keys() ?? [])];
  w.until('in blue', () => groups().length > 0, 2000);
  w.until('told', () => w.get('b').outputs.some(({ kind }) => kind === 'group-refused'), 2000);
  w.run(1000);
  t.deepEqual(groups(), ['blue']);
  const told = w.get('b').outputs.filter((output) => output.kind === 'group-refused');
  t.deepEqual(told, [{ kind: 'group-refused', group: 'red', why: 'not b' }]);
});

test('a reason is cut to the length that messages allow', (t) => {
  t.is(reasonOf('short'), 'short');
  t.true(Buffer.byteLength(reasonOf('é'.repeat(1000))) <= 512);
  t.true(Buffer.byteLength(reasonOf('😀'.repeat(1000))) <= 512);
});
