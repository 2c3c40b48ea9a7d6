/** Whose calls the inner calls of a method are. */
import test from 'ava';
import { callAs, defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testObject } from '../../../actors/testkit/index.js';
import { domainOf } from './scripted.js';

const ann = { user: { id: 'ann' } };
const badge = defineObject({ state: () => 0, methods: { who: (ctx) => ctx.user?.id ?? 'nobody' } });
const door = defineObject({
  state: () => 0,
  atomic: ['atomic'],
  methods: {
    plain(ctx) {
      const inner = ctx.objects(badge).of('k');
      const others = [{ user: { id: 'bob' } }, { user: undefined }].map((caller) => callAs(inner, caller).who());
      return Promise.all([inner.who(), ...others]).then(String);
    },
    atomic(ctx): Promise<string> {
      return this.plain(ctx);
    },
  },
});

test('an inner call has the user of its caller, unless callAs names another', async (t) => {
  const domain = await domainOf(t, {
    nodes: 1,
    spawn(system) {
      spawnObjects(system, badge, 'badges');
      return spawnObjects(system, door, 'doors');
    },
  });
  for (const ref of [domain.node('a').actors.of('k'), testObject(door).ref])
    for (const method of ['plain', 'atomic'] as const)
      t.is(await domain.until(callAs(ref, ann)[method]()), 'ann,bob,nobody');
});
