/** A switch of versions waits for no script. */
import test from 'ava';
import type { Ref } from 'nact';
import { readiness, versions } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { sweep } from '../../../harness/tiers.js';
import { setups, shop } from './shop.js';

const old = defineObject({ state: () => 0, methods: { version: () => 0 } });
const next = defineObject({
  version: 1,
  state: () => 0,
  methods: { version: () => 1 },
  upgrade: (state: number) => state,
  previous: { methods: { version: () => 0 } },
});

for (const [title, options] of sweep(Object.entries(setups))) {
  for (const fate of ['stays', 'crashes', 'leaves']) {
    test(`a type switches at once ${title}, although an old script ${fate}`, async (t) => {
      let definition = old;
      const spawn = (system: Ref<never>) => spawnObjects(system, definition, 'things', { shards: 1, durable: true });
      const { domain, script } = await shop(t, options, spawn);
      const { actors } = script();
      definition = next;
      for (const name of 'abc') {
        t.is(await domain.until(actors.of('k').version()), 0);
        await domain.leave(name);
        if (name === 'c' && fate === 'crashes') domain.crash('x');
        if (name === 'c' && fate === 'leaves') await domain.leave('x');
        const { system } = domain.start(name);
        await domain.until(() => readiness(system).isSafe);
      }
      await domain.until(() => versions(domain.node('a').actors).current === 1, 5000);
      await domain.advance(500);
      if (fate === 'stays')
        await t.throwsAsync(domain.until(actors.of('k').version()), { message: /start the newer program/ });
      t.is(await domain.until(script('y').actors.of('k').version()), 1);
    });
  }
}
