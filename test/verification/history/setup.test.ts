/** What a program is told about the option `voters`: when its value is bad, and when it is missing. */
import test from 'ava';
import { start } from 'nact';
import { groups, InvalidOption, leaveDomain, ready, tcp, type GroupsOptions } from '../../../actors/index.js';
import { freePort } from '../../harness/ports.js';
import { rememberingLogger } from '../../harness/systems.js';
import { freshDomain } from '../../harness/waiting.js';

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

/** The log of a node that bootstraps a domain. Nobody listens at its other seeds. */
async function logOfBootstrapper(otherSeeds: number, options: Partial<GroupsOptions> = {}): Promise<string> {
  const address = async () => `127.0.0.1:${await freePort()}`;
  const [listen, others] = [await address(), await Promise.all(Array.from({ length: otherSeeds }, address))];
  const { logger, lines } = rememberingLogger();
  const transport = tcp({ listen, seeds: [listen, ...others] });
  const system = start(
    groups({ domain: freshDomain(), transport, insecure: true, logger, detector: { discovery: 50 }, ...options }),
  );
  await ready(system);
  await leaveDomain(system);
  return lines.join('\n');
}

test('a node that bootstraps while its seeds are silent warns, and names the option voters', async (t) => {
  const [silent, alone, stated] = await Promise.all([
    logOfBootstrapper(2),
    logOfBootstrapper(0),
    logOfBootstrapper(2, { voters: 1 }),
  ]);
  t.regex(silent, /warn .*while its seeds are silent.*option voters/);
  t.notRegex(alone + stated, /seeds are silent/);
});
