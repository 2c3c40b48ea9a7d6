/** Seeds of `history` that once failed, at moments that no staged test reaches. Each test sees its moment come. */
import test from 'ava';
import { hostOf } from '../../../actors/host/registry.js';
import type { Control } from '../../../lib/membership/control.js';
import { only } from './facts.js';
import { faultNames, storm } from './faults.js';
import { play, type Problem } from './run.js';

/** Plays a seed with voters. Before each packet, `look` sees every node's control plane and its time. */
async function watch(seed: number, look: (m: Control, now: number) => void): Promise<readonly Problem[]> {
  const { problems } = await play(seed, { setup: 'voters' }, (world) => {
    world.domain.simulation.network.rules.add(() => {
      for (const { system } of world.domain.nodes) {
        const { core } = hostOf(system).incarnation;
        if (core) look(core.membership, core.now);
      }
      return undefined;
    });
    return storm(world, faultNames(false));
  });
  return problems;
}

test.serial(
  'J13: voters that wait for a domain without groups keep their incarnations, and say the same',
  async (t) => {
    let hasWaited = false;
    const problems = await watch(
      17_985_139_670_034,
      ({ phase, recovered, detector, options, discoveredDomains }, now) => {
        const isUnanswered =
          phase.kind === 'joining' && phase.offers > 0 && now > detector.offeredAt + 2 * options.timeout;
        const hearsNoMajority = [...discoveredDomains.values()].every(({ precedence }) => !precedence?.isComplete);
        hasWaited ||= isUnanswered && hearsNoMajority && Boolean(recovered?.config);
      },
    );
    t.deepEqual(problems, []);
    t.true(hasWaited, 'a voter that knows the configuration has waited for more than two timeouts');
  },
);

test.serial('a loser that stops for its logs counts as stopping for as long as its leave takes', async (t) => {
  const { problems, world } = await play(643_763_685, { setup: 'voters' });
  t.deepEqual(problems, []);
  const [stop, end] = only(world.facts, 'stopping', 'ended').filter(({ process }) => process === 'a1');
  t.like(end, { how: 'displaced' });
  t.true(stop !== undefined && end !== undefined && end.at - stop.at > 1000, 'its leave has taken over a second');
});

test.serial('J11: nodes that have given way to the domain of an excluded node still wait after its end', async (t) => {
  const { problems, world } = await play(1_934_083_330, { setup: 'dynamic' });
  t.deepEqual(problems, []);
  const last = world.domain.log.findLast((line) => line.includes(' a warn the restart waits')) ?? '';
  t.regex(last, /forceOn\(.*missing: b-411#1, a-741#3/);
  const [end] = only(world.facts, 'ended').filter(({ process }) => process === 'c1');
  t.true(end !== undefined && end.at < parseFloat(last), 'the excluded node has ended by then');
});

test.serial('a seed with leases whose loser stops for its logs shows no violation', async (t) => {
  const { problems, world } = await play(643_763_639, { setup: 'voters', leases: true });
  t.deepEqual(problems, []);
  t.true(only(world.facts, 'ended').some(({ how }) => how === 'displaced'));
});

test.serial('J11: one claim of an excluded node does not add up with late packets from long before', async (t) => {
  const { problems, world } = await play(1_774_924_327, { setup: 'dynamic', leases: true });
  t.deepEqual(problems, []);
  const losers = world.domain.log.filter((line) => line.includes('both have confirmed writes'));
  t.deepEqual(losers.map((line) => /(\w) error/.exec(line)?.[1]).toSorted(), ['b', 'e']);
});
