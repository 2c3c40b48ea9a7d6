/** Each example that is told to stop ends before Docker kills it, even if it has lost its quorum. */
import test, { type ExecutionContext } from 'ava';
import { lookFromOutside } from '../../../actors/operations/inspector/outside.js';
import { dockerMillis, millisToEnd, runWith, shows, type Running } from '../../harness/examples.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

/** Examples that go on until they are stopped, by how they are started; the others end by themselves or with the signal. */
const examples: Readonly<Record<string, (name: string) => string[]>> = {
  'cache-server': () => [],
  'departure-board': (name) => [name],
  leaderboard: (name) => [name, '1'],
  'phone-book': (name) => ['serve', name],
  presence: (name) => [name],
  search: (name) => [name, '1'],
  telemetry: (name) => [name, '2'],
};

/** Starts two of an example and freezes the older. Resolves with the other once it says that it hears no quorum. */
async function withoutQuorum(t: ExecutionContext, example: string): Promise<Running> {
  const domain = freshDomain();
  const names = ['ann', 'bob'] as const;
  const outside = lookFromOutside({ domain, logger: rememberingLogger().logger });
  t.teardown(outside.close);
  const [ann, bob] = names.map((name) =>
    runWith(t, example, { DOMAIN: domain, NAME: name, PORT: '0' }, examples[example]?.(name)),
  ) as [Running, Running];
  const nodes = () => outside.vantage.hearing();
  await eventually(
    () => nodes().length === 2,
    () => `${example}: ${ann.output}${bob.output}`,
  );
  const [frozen, left] = nodes()[0]?.id.startsWith('ann') ? [ann, bob] : [bob, ann];
  frozen.child.kill('SIGSTOP');
  await shows(left, 'not in touch with a quorum');
  return left;
}

test.serial('an example ends even if it hears no quorum of its domain', async (t) => {
  t.timeout(180_000);
  const names = Object.keys(examples);
  const wedged: Running[] = [];
  // one after the other: fourteen that start at once take longer than each may
  for (const example of names) wedged.push(await withoutQuorum(t, example));
  const all = await Promise.all(wedged.map((each) => millisToEnd(each, 'SIGTERM')));
  for (const [i, millis] of all.entries()) t.true(millis < dockerMillis, `${names[i] ?? ''}: ${millis} ms`);
});
