/** On one machine, a domain has one directory, and a directory has one domain. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { resolveOptions } from '../../../actors/groups/host/options/options.js';
import { ready } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { directoryFault } from '../../../lib/membership/directories.js';

/** One machine, on which `a` runs with this directory. */
async function machine(t: ExecutionContext, directory: string | undefined) {
  const groups = { quorum: 'verified-deaths' as const, directory, script: false };
  const domain = await testDomain({ nodes: 1, spawn: () => undefined, groups, machine: () => 'one' });
  t.teardown(() => domain.stop());
  /** Resolves with `in`, or with the message of the refusal. */
  function start(name: string, own: string | undefined, script = false): Promise<string> {
    Object.assign(groups, { directory: own, script });
    return ready(domain.start(name).system).then(
      () => 'in',
      (error: Error) => `${error.name}: ${error.message}`,
    );
  }
  return { domain, start };
}

test('D25: only a node with the directory of the domain gets in, or one without any', async (t) => {
  const { domain, start } = await machine(t, 'books');
  t.regex(await domain.until(start('b', 'teas')), /^DomainRefused: .*directory '.*teas', .* has '.*books'/);
  t.is(await domain.until(start('c', 'books')), 'in');
  t.is(await domain.until(start('d', undefined)), 'in');
});

test('D25: a script that names a directory gets in only if it is that of the domain', async (t) => {
  const { domain, start } = await machine(t, 'books');
  t.regex(await domain.until(start('b', 'teas', true)), /^DomainRefused: .*directory '.*teas', .* has '.*books'/);
  t.is(await domain.until(start('c', 'books', true)), 'in');
  t.is(await domain.until(start('d', undefined, true)), 'in');
});

for (const ending of ['leave', 'crash'] as const)
  test(`D25: a domain with stored data keeps its directory after the ${ending} of its last server`, async (t) => {
    const { domain, start } = await machine(t, 'books');
    await domain.until(sharedMap<number>(domain.node('a').system, 'stock').set('poems', 1));
    t.is(await domain.until(start('b', undefined, true)), 'in');
    await domain[ending]('a');
    t.regex(await domain.until(start('c', 'teas')), /^DomainRefused: .* has '.*books'/);
    await domain.advance(10_000);
    t.regex(await domain.until(start('d', 'teas')), /^DomainRefused: .* has '.*books'/);
    t.is(await domain.until(start('e', 'books')), 'in');
    t.like(await domain.until(sharedMap<number>(domain.node('e').system, 'stock').fetch('poems')), { value: 1 });
  });

test('D25: a domain without a directory takes on that of one of two newcomers', async (t) => {
  const { domain, start } = await machine(t, undefined);
  const outcomes = await domain.until(Promise.all([start('b', 'books'), start('c', 'teas')]));
  t.deepEqual(outcomes.map((outcome) => outcome.split(':')[0]).sort(), ['DomainRefused', 'in']);
});

test('D25: a script that has started before its directory was made gets in by the path', (t) => {
  const script = { voters: 0, dataDirectory: { id: '', path: '/srv/books' } };
  t.is(directoryFault(script, [{ id: '1:2', path: '/srv/books' }]), null);
  t.regex(String(directoryFault(script, [{ id: '1:2', path: '/srv/teas' }])), /running domain has '.srv.teas'/);
});

test('a relative directory is that of the moment at which the options are given', (t) => {
  t.is(resolveOptions({ domain: 'shop', directory: 'data' }).directory, join(process.cwd(), 'data'));
});

test('P6: of two nodes that start together on one directory and are not heard, one bootstraps', async (t) => {
  const { domain, start } = await machine(t, undefined);
  domain.crash('a');
  const both = Promise.all([start('b', 'books'), start('c', 'books')]);
  domain.partition(['b'], ['c']);
  const [refused, admitted] = (await domain.until(both)).sort();
  t.regex(String(refused), /^DomainRefused: .*in use by a process that it cannot hear/);
  t.is(admitted, 'in');
  domain.heal();
});
