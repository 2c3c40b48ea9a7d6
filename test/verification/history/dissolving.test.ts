/** J13: a process that has given way ends its lineage only if no other process can have writes of it. */
import test from 'ava';
import { domain as domainOf } from '../../../actors/index.js';
import { cutOnly } from '../../harness/simulated-faults.js';
import { Site } from './site.js';

const machines = [...'abfcde'];

/** Lets the machines of each side talk. In `oneWay`, `'ca'` also lets a hear c. */
function connect({ domain }: Site, sides: readonly string[], oneWay: readonly string[] = []): void {
  const carries = (from: string, to: string): boolean =>
    sides.some((side) => side.includes(from) && side.includes(to)) || oneWay.includes(from + to);
  const links = machines.flatMap((from) => machines.map((to) => [from, to] as const));
  cutOnly(
    domain,
    links.filter(([from, to]) => from !== to && !carries(from, to)),
  );
}

test('J13: a node that has given way does not end a lineage whose other member has a write', async (t) => {
  const site = await Site.open('', { quorum: 'majority' }, {}, 1);
  const { domain } = site;
  connect(site, ['abf', 'cde']);
  for (const machine of machines) {
    domain.startApart(machine, machine);
    await domain.advance(2500);
  }
  // f is excluded, and keeps a configuration that lacks the group `few`
  connect(site, ['ab', 'cde'], ['af', 'bf']);
  await site.form('ab');
  await domain.advance(4000);
  connect(site, ['ab', 'cde']);
  site.spawn('b', 'few');
  await domain.advance(2000);
  // a hears the larger domain, and gives way to it without knowing of b's write
  const toA = ['ca', 'da', 'ea'];
  connect(site, ['ab', 'cde'], toA);
  await domain.advance(600);
  connect(site, ['cde'], toA);
  await domain.until(site.send('b', 'paid', 'few'));
  await domain.until(() => domain.log.some((line) => / a .*goes on instead/.test(line)));
  connect(site, ['cde', 'af']);
  site.kill('cde');
  await domain.advance(20_000);
  site.spawn('a', 'few');
  t.false(await site.confirms('a', 'few'));
  site.split();
  await domain.until(domainOf(domain.node('b').system).forceOn(['b']));
  t.deepEqual(await site.settle('b', 'few'), ['paid']);
});
