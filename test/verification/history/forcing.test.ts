/** Forcing (D12): an operator chooses between two histories that both have writes, or lets a minority go on. */
import test from 'ava';
import { firstValueFrom } from 'rxjs';
import { CannotForce, domain, explain } from '../../../actors/index.js';
import { Site } from './site.js';

/** Node b is left of the first history, and c of the second. */
async function twoHistories(): Promise<Site> {
  const site = await Site.written('abc', { voters: 3 });
  site.split('ac', 'b');
  site.kill('ac');
  for (const machine of 'ac') site.startAtNewPort(machine, false);
  await site.found('ac');
  await site.write('c', 'second');
  site.kill('a');
  await site.domain.advance(3000);
  site.split();
  await site.domain.advance(3000);
  return site;
}

const force = (site: Site, machine: string): Promise<void> =>
  site.domain.until(domain(site.domain.node(machine).system).forceOn([machine]));

for (const [kept, other, write] of [
  ['b', 'c', 'first'],
  ['c', 'b', 'second'],
] as const) {
  test(`forcing the ${write} history on is refused until the other has stopped`, async (t) => {
    const site = await twoHistories();
    await t.throwsAsync(force(site, kept), { instanceOf: CannotForce, message: /another history.*stop/ });
    site.kill(other);
    await site.domain.advance(3000);
    await force(site, kept);
    site.startAtNewPort(other, false);
    t.deepEqual(await site.settle(other), [write]);
  });
}

test('explain names the second history that a node hears', async (t) => {
  const site = await twoHistories();
  for (const machine of 'bc') {
    const { waiting } = explain(site.domain.node(machine).actors.lists.get('all')!);
    t.regex(waiting.join('\n'), /a quorum in this history or in another, \S+; heard by/);
  }
});

test('a node that only waits to be let in does not make a history the stronger one', async (t) => {
  const site = await twoHistories();
  site.startAtNewPort('a', false);
  await site.domain.advance(3000);
  for (const machine of 'bc') await t.throwsAsync(force(site, machine), { message: /another history/ });
});

test('a forced minority waits, even for all voters, while a node without weight may have its later writes', async (t) => {
  const site = await Site.written('abcde', { voters: 5 });
  site.kill('cde');
  t.false(await site.confirms('a'));
  await site.domain.until(domain(site.domain.node('a').system).forceOn(['a', 'b']));
  await site.form('ab');
  const { nodes } = await firstValueFrom(domain(site.domain.node('a').system).views);
  const [older = '', younger = ''] = nodes.map(({ name }) => name);
  site.split(`${older}w`, `${younger}cde`);
  await site.form(older);
  site.start('w', { weights: 0 });
  await site.write('w', 'second');
  await site.stop(older);
  await site.write('w', 'third');
  site.split('w', 'abcde');
  site.start(`${older}cde`);
  await site.domain.advance(15_000);
  t.false(await site.confirms(younger));
  t.deepEqual(await site.settle('w'), ['first', 'second', 'third']);
});

/** Nodes a and b are forced on beside the majority. The older excludes the younger, and gives way when it meets the majority. */
async function leftBehind(): Promise<{ site: Site; older: string; younger: string }> {
  const site = await Site.written('abcde', { voters: 5 });
  site.split('ab', 'cde');
  await site.write('c', 'second');
  await site.domain.until(domain(site.domain.node('a').system).forceOn(['a', 'b']));
  await site.form('ab');
  const { nodes } = await firstValueFrom(domain(site.domain.node('a').system).views);
  const [older = '', younger = ''] = nodes.map(({ name }) => name);
  await site.write(older, 'forced');
  site.split(older, younger, 'cde');
  await site.form(older);
  site.split(`${older}cde`, younger);
  await site.domain.until(() => site.domain.log.some((line) => line.includes('are set aside')), 20_000);
  site.split('ab', 'cde');
  return { site, older, younger };
}

test('P10: nodes wait for the rest of a forced minority that has given way, until that rest restarts', async (t) => {
  const { site, older, younger } = await leftBehind();
  site.kill('cde');
  site.split();
  site.start('cde');
  t.false(await site.confirms(older));
  t.regex(site.waits(younger), new RegExp(`cannot be heard: ${older}#`));
  await site.restart(younger);
  t.true(await site.confirms(older));
});

test('P10: the rest of a forced minority loses no write of the majority that runs out of reach', async (t) => {
  const { site, younger } = await leftBehind();
  await site.domain.advance(20_000);
  t.false(await site.confirms(younger));
  await site.write('c', 'third');
  t.deepEqual(await site.settle('c'), ['first', 'second', 'third']);
});

test('P10: the rest of a forced minority confirms nothing with a new voter beside the majority', async (t) => {
  const { site, younger } = await leftBehind();
  site.split('abf', 'cde');
  await site.domain.advance(5000);
  site.start('f');
  await site.domain.advance(20_000);
  t.false(await site.confirms(younger));
  t.true(await site.confirms('c'));
});

test('P10: a node that has given way begins no second history with a member that it meets in a minority', async (t) => {
  const site = await Site.written('abcde', { quorum: 'majority' });
  site.split('abcde', 'uvwxyz');
  site.start('uvwxyz');
  await site.form('uvwxyz');
  await site.write('u', 'rival');
  site.split('abcd', 'euvwxyz');
  await site.domain.until(() => site.domain.log.some((line) => line.includes('are set aside')), 30_000);
  site.kill('uvwxyz');
  site.split('ae', 'bcd');
  await site.domain.advance(25_000);
  site.spawn('a', 'other');
  t.false(await site.confirms('a', 'other'));
  await site.write('b', 'second');
  t.deepEqual(await site.settle('a'), ['first', 'second']);
});

test('P10: without voters, the rest of a history that has given way does not begin anew beside the winner', async (t) => {
  const site = await Site.written('abc', { quorum: 'majority' });
  const { nodes } = await firstValueFrom(domain(site.domain.node('a').system).views);
  const [first = '', second = '', third = ''] = nodes.map(({ name }) => name);
  site.split('abc', 'uv');
  site.start('uv');
  await site.write('u', 'rival');
  site.split(first + second, third, 'uv');
  await site.form([first, second].sort().join(''));
  site.split('a', 'b', 'c', 'uv');
  await site.form(first);
  site.split(`${first}uv`, second, third);
  await site.domain.until(() => site.domain.log.some((line) => line.includes('are set aside')), 30_000);
  site.split('abc', 'uv');
  await site.domain.advance(12_000);
  t.false(await site.confirms(second));
  t.deepEqual(await site.settle('u'), ['rival']);
});

test('P10: the rest of a history that has given way does not begin anew if only one node states voters', async (t) => {
  const site = await Site.open('z', { quorum: 'majority' }, {}, 1);
  site.start('a', { voters: 3 });
  await site.form('az');
  site.start('b');
  await site.form('abz');
  site.start('c');
  await site.form('abcz');
  await site.write('a', 'first');
  await site.stop('z');
  await site.domain.advance(3000);
  site.split('abc', 'uv');
  site.start('uv');
  await site.write('u', 'rival');
  site.split('ab', 'c', 'uv');
  await site.form('ab');
  site.split('a', 'b', 'c', 'uv');
  await site.form('a');
  site.split('auv', 'b', 'c');
  await site.domain.until(() => site.domain.log.some((line) => line.includes('are set aside')), 30_000);
  site.split('abc', 'uv');
  await site.domain.advance(12_000);
  t.false(await site.confirms('b'));
  t.deepEqual(await site.settle('u'), ['rival']);
});
