/** A view that a layer fails to make concerns only those who watch it. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { watch } from '../../../actors/sharding/index.js';
import type { LayerPort, ShardLayer } from '../../../actors/sharding/layer.js';
import { spawnLayered } from '../../../actors/sharding/spawn.js';
import { domainOf, seen } from '../objects/scripted.js';

test('a failing view ends its own watchers, is logged, and lets the others go on', async (t) => {
  let port!: LayerPort;
  let tries = 0;
  const layer: ShardLayer<number> = {
    shared: () => ({}),
    commit: (n) => n,
    coordinate: () => undefined,
    attach: (given) => void (port = given),
    viewOf(_shared, key) {
      if (key !== 'secret') return 'fine';
      tries += 1;
      throw new RangeError('no such page');
    },
  };
  const props = { initialState: 0, shards: 1, label: (key: string) => `${key.slice(0, 2)}…` };
  const spawn = (system: Ref<never>) =>
    spawnLayered<number, number>(system, (sum, n) => sum + n, 'counts', props, layer);
  const domain = await domainOf(t, { nodes: ['a'], spawn });
  const { actors } = domain.node('a');
  const failing = seen(port.watch('secret', 'page'));
  const view = seen(port.watch('other', 'page'));
  const states = seen(watch(actors.of('other')));
  await domain.advance(500);
  dispatch(actors.of('other'), 5);
  await domain.advance(2500);
  t.deepEqual([failing, view, states, tries], [['NotEncodable'], ['fine'], [0, 5], 1]);
  t.regex(domain.log.join('\n'), /a view of 'se…' in 'counts' has failed.*no such page\n {4}at .*viewOf/);
  t.notRegex(domain.log.join('\n'), /secret/);
});
