/** A domain that a newcomer brings to its `minimumNodes` listens for another history before it has groups (Q6). */
import test from 'ava';
import { Site } from './site.js';

for (const lag of [0, 25, 50, 75]) {
  test(`a newcomer does not complete an older domain without writes: ${lag} ms into a heartbeat`, async (t) => {
    const site = await Site.open('', { minimumNodes: 2 });
    site.split('a', 'bc');
    site.start('abc');
    await site.write('b', 'first');
    await site.stop('c');
    await site.domain.advance(1000 + lag);
    site.split();
    site.start('c');
    t.deepEqual(await site.list('c'), ['first']);
  });
}
