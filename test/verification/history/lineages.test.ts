/** What nodes make of the lineages that they have passed through, after most voters have lost their memory. */
import test from 'ava';
import { Site } from './site.js';

test('H3: a copy keeps its rank if its holder returns after the domain has forgotten the lineage of the copy', async (t) => {
  const site = await Site.written('abc', { voters: 3 });
  site.start('n', { weights: 0 });
  await site.settle('n');
  site.split('abc', 'n');
  await site.form('abc');
  await site.write('c', 'second');

  // the next lineage waits for n, whose copy is older than that of c
  await site.restart('ab');
  await site.domain.until(() => site.complaints('c').includes('founded anew'));
  await site.form('abc');
  await site.domain.advance(3000);
  t.false(await site.confirms('a'));

  // n is the last holder of the first lineage. It returns while c is excluded from the second
  site.split('ab', 'c', 'n');
  await site.form('ab');
  site.split('abn', 'c');
  await site.form('abn');
  await site.domain.advance(3000);
  t.deepEqual(await site.settle('a'), ['first', 'second']);
});

test('Q5: voters without votes do not wait for each other in two fetched lineages without groups', async (t) => {
  const site = await Site.open('', { voters: 3 });
  function startIdle(machines: string): void {
    for (const machine of machines) {
      Object.assign(site.options, { weights: machine === 'n' ? 0 : undefined });
      site.domain.startApart(machine, machine);
    }
  }
  async function beginLineage(machines: string): Promise<void> {
    startIdle(machines);
    await site.form(machines);
    await site.domain.advance(3000);
  }
  /** A new process fetches the lineage from its last member, which then dies. */
  async function inherit(heir: string, last: string): Promise<void> {
    startIdle(heir);
    await site.domain.until(() => site.complaints(heir).includes('the restart waits'));
    site.kill(last);
  }

  await beginLineage('abcn');
  site.kill('abc');
  site.split('abc', 'n');
  await beginLineage('abc');
  site.kill('bc');
  site.split('ac', 'bn');
  await inherit('b', 'n');
  await inherit('c', 'a');
  startIdle('an');
  await site.domain.advance(10_000);

  site.split();
  await site.form('abcn');
  site.spawn('abc', 'all');
  t.true(await site.confirms('b'));
});
