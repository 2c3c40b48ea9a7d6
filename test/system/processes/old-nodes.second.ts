/** Real nodes of the releases before the last are turned away, with the name of the release to go through. */
import test from 'ava';
import { startMember } from '../../harness/member-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { freshDomain, patience, within } from '../../harness/waiting.js';
import { cliOf, commits, lastRelease, needing, type Release } from './release.js';

for (const release of Object.keys(commits).slice(1) as Release[]) {
  for (const isOldFirst of [false, true]) {
    const title = isOldFirst ? `a node stays out of a domain of ${release}` : `a node of ${release} is turned away`;
    needing(test.serial, release)(title, async (t) => {
      const [stage, domain] = [stageOf(t), freshDomain()];
      const start = (name: string, isOld: boolean) =>
        startMember(stage, name, domain, [], { program: isOld ? cliOf(release) : cli });
      const first = start('first', isOldFirst);
      await first.view(['first']);
      await first.run('set tea 1');

      const second = start('second', !isOldFirst);
      t.not(await within(patience, 'the refusal', second.exited), 0);
      t.regex(second.log.join('\n'), new RegExp(`release ${lastRelease}`));
      t.like(await first.run('set rum 2'), { ok: true });
      t.like(await first.run('get tea'), { value: '1' });
      t.is(first.events.filter(({ event }) => event === 'view').length, 1);
    });
  }
}
