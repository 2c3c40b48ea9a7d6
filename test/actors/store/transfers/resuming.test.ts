/** A group that resumes with slow joiners never goes on with one disk. */
import test from 'ava';
import { docCount, filled, group } from './kit.js';

test.serial('two joiners that are overdue at the same moment do not both give up', async (t) => {
  const { domain, host, tap, write, expectWhole } = await filled(t);
  // no checkpoint comes, and a joiner fetches what was written since its last
  for (const name of 'abc') Object.assign(host(name).tablets, { bytesMax: 1e9 });
  await domain.until(write(2 * docCount));
  domain.losePower(...'abcz');
  for (const name of 'abcz') domain.start(name);
  const { runtime } = host('z');
  const since = runtime.now();
  tap.delay = ({ batch }) => (batch ? 5000 - ((runtime.now() - since) % 5000) : 0);
  const hostsIn = (phase: string) => [...'abc'].filter((name) => host(name).members.get(group)?.phase.kind === phase);
  await domain.until(() => tap.joining > 0 && hostsIn('transferring').length === 2);
  await domain.until(write(1));
  t.true(hostsIn('active').length >= 2, hostsIn('active').join());
  await expectWhole();
});
