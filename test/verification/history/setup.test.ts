/** What a program is told about the option `voters` when its value is bad. */
import test from 'ava';
import { groups, InvalidOption } from '../../../actors/index.js';

test('a bad number of voters is refused, with the value and the range', (t) => {
  for (const [voters, shown] of [
    [0, '0'],
    [-3, '-3'],
    [2.5, '2.5'],
    [256, '256'],
    [NaN, 'NaN'],
    ['3', "'3'"],
    [null, 'null'],
  ] as const) {
    t.throws(() => groups({ domain: 'd', voters: voters as number }), {
      instanceOf: InvalidOption,
      message: `voters must be a whole number from 1 to 255, not ${shown}`,
    });
  }
  t.throws(() => groups({ domain: 'd', voters: 3, quorum: 'verified-deaths' }), {
    instanceOf: InvalidOption,
    message: /voters: 3 .*'verified-deaths'.*leave one of them out/,
  });
});
