/** A group that resumes keeps a slow joiner until a second disk has the state. */
import test, { type ExecutionContext } from 'ava';
import type { LoanQuestion } from '../../../../../actors/sharding/fetching/questions.js';
import { secondTier } from '../../../../harness/tiers.js';
import { docCount, filled, group } from './kit.js';

/** One host has resumed, and the two others get their batches every five seconds. */
async function resuming(t: ExecutionContext) {
  const kit = await filled(t);
  const { domain, host, tap, write } = kit;
  // no checkpoint comes, and a joiner fetches what was written since its last
  for (const name of 'abc') Object.assign(host(name).shards.tablets, { bytesMax: 1e9 });
  await domain.until(write(2 * docCount));
  domain.losePower(...'abcz');
  for (const name of 'abcz') domain.start(name);
  const { runtime } = host('z');
  const since = runtime.now();
  tap.delay = ({ batch }) => (batch ? 5000 - ((runtime.now() - since) % 5000) : 0);
  const hostsIn = (phase: string) => [...'abc'].filter((name) => host(name).members.get(group)?.phase.kind === phase);
  await domain.until(() => tap.joining > 0 && hostsIn('transferring').length === 2);
  return { ...kit, hostsIn };
}

secondTier.serial('two joiners that are overdue at the same moment do not both give up', async (t) => {
  const { domain, write, expectWhole, hostsIn } = await resuming(t);
  await domain.until(write(1));
  t.true(hostsIn('active').length >= 2, hostsIn('active').join());
  await expectWhole();
});

secondTier.serial('a joiner whose transfer has failed is no second copy', async (t) => {
  const { domain, host, write, hostsIn } = await resuming(t);
  const [failing, healthy] = hostsIn('transferring') as [string, string];
  const {
    incarnation,
    shards: { layers },
  } = host('abc'.replace(failing, '').replace(healthy, ''));
  const receive = layers.receive.bind(layers);
  const held = new Map<string, () => void>();
  layers.receive = (name, from, frame) => {
    const question = [frame].flat().find((cell) => (cell as LoanQuestion | null)?.kind === 'spare');
    if (!question || held.size === 2) return receive(name, from, frame);
    if (from.startsWith(failing)) Object.assign(question, { kind: 'close', failure: 'a fault' });
    held.set(from.charAt(0), () => receive(name, from, frame));
  };
  await domain.until(() => held.size === 2);
  // the failed joiner stays in the view for a while
  const { mailbox } = host(failing).members.get(group)!;
  const run = () => new Promise<void>((resolve) => host(failing).runtime.after(500, resolve));
  mailbox.put({ kind: 'task', run });
  held.get(failing)?.();
  const atDonor = incarnation.core?.groups.get(group);
  await domain.until(() => atDonor?.giving.size === 1);
  t.is(atDonor?.current?.size, 3);
  held.get(healthy)?.();
  await domain.until(write(1));
  t.true(hostsIn('active').length >= 2, hostsIn('active').join());
});

test.serial('an overdue joiner gives up once the other has the state', async (t) => {
  const { domain, tap, write, hostsIn } = await resuming(t);
  const [slow] = hostsIn('transferring');
  tap.delay = ({ batch, to }) => (batch && to === slow ? 5000 : 0);
  await domain.until(write(1));
  t.is(hostsIn('active').length, 2);
});
