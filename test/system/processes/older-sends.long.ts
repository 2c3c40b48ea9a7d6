/** `ctx.send` in memory, beside a process of the release that `previousRelease` names. */
import test from 'ava';
import { eventually } from '../../harness/waiting.js';
import { domainOf, present } from './noting.js';
import { compile, previousRelease } from './release.js';

test('sends wait for an old target with a clear reason, and its node cannot join the source', async (t) => {
  const release = previousRelease();
  if ('why' in release) {
    t.log(`not tried with a previous release: ${release.why}`);
    t.pass();
    return;
  }
  const launch = domainOf(t, false);
  const [old, a] = [launch('old', compile(t, release.commit)), launch('a', present)];
  await Promise.all([old.spawn('target'), a.spawn('source')]);
  await a.put('source', { text: 'sent', to: 'target' });
  let why = '';
  const isClear = async () =>
    /runs release 0\.2\.0 or an earlier/.test((why = (await a.explain('source')).sends?.[0]?.why ?? ''));
  await eventually(isClear, () => `a clear reason, not '${why}'`);
  await t.throwsAsync(old.spawn('source'), { message: /uses ctx.send or ctx.after.*upgrade that node/ });
  await old.kill();
  const upgraded = launch('old', present);
  await upgraded.spawn('target');
  await upgraded.awaitText('target', 'sent');
  t.deepEqual(await upgraded.texts('target'), ['sent']);
});
