/** A gateway that signs users in opens nothing to all of them by omission. */
import test from 'ava';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { InvalidOption, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { domainOf } from '../../objects/scripted.js';

const note = defineObject({ state: () => 0, methods: { edit: (ctx) => ++ctx.state } });
const authenticate = () => ({ id: 'bob' });
const watch = (): number => 1;

test('whatever a gateway with users exposes needs allow, and a public one needs none', async (t) => {
  const domain = await domainOf(t, {
    nodes: 1,
    spawn: (system) => ({
      objects: spawnObjects(system, note, 'notes', { shards: 1 }),
      keyed: spawnSharded(system, (sum: number) => sum, 'sums', { initialState: 0, shards: 1 }),
      replicated: spawnReplicated(system, (sum: number) => sum, 'sum', { initialState: 0 }),
      map: sharedMap(system, 'prices'),
      sharded: sharedMap(system, 'carts', { shards: 2 }),
    }),
  });
  const { system, actors } = domain.node('a');
  const guarded = { methods: { edit: { input: [], allow: () => false } } };
  const cases: [name: string, target: unknown, rules: object][] = [
    ...Object.entries(actors).map(([name, target]): [string, unknown, object] => [name, target, { watch }]),
    ['events', actors.objects, { events: () => true }],
    ['methods', actors.objects, { methods: { edit: { input: [] } } }],
    ['partly', actors.objects, { watch, ...guarded }],
    ['unset', actors.objects, { watch, allow: undefined }],
  ];
  const open = expose(actors.map, { allow: () => true, watch });
  for (const [name, target, rules] of cases) {
    const exposed = (more = {}) => ({ open, [name]: expose(target as never, { ...rules, ...more } as never) });
    t.throws(() => gateway(system, { authenticate, expose: exposed() }), {
      instanceOf: InvalidOption,
      message: new RegExp(`^expose.${name} needs the rule allow.*allow: \\(\\) => true$`),
    });
    gateway(system, { authenticate, expose: exposed({ allow: () => true }) }).close();
    gateway(system, { authenticate: 'public', expose: exposed() }).close();
  }
});
