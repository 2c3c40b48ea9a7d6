/** The soak notices growth, and what exceeds the recipe. */
import test from 'ava';
import { faultsOf, recipeLimits } from './verdict.js';

const limits = { memory: 500, disk: 1000 };
const quarters = (...sizes: number[]) => sizes.map((size) => [{ memory: size, disk: size }]);

test('only the first quarter may be much lower than the later ones', (t) => {
  t.deepEqual(faultsOf(quarters(100, 300, 330, 250), limits, 60), []);
  t.deepEqual(faultsOf(quarters(100, 200, 300, 100), limits, 60), [
    'memory grows from 200 MB to 300 MB',
    'disk grows from 200 MB to 300 MB',
  ]);
});

test('a short soak is held only to the limits', (t) => {
  t.deepEqual(faultsOf(quarters(501, 200, 300, 400), limits, 1), ['memory reaches 501 MB of 500 MB']);
});

test('the limits come from the manual', (t) => {
  t.deepEqual(recipeLimits(), { memory: 2 ** 29 / 1e6, disk: 2 ** 30 / 1e6 });
});
