/** Many nodes of one machine start at once (J3, J12). */
import test from 'ava';
import { secondTier } from '../../harness/tiers.js';
import { World } from './world.js';

const names = Array.from({ length: 64 }, (_, i) => `n${i}`);

/** Starts all nodes, each with a member of one group. Counts the messages that they send, by kind. */
function throng(): { w: World; sent: Map<string, number> } {
  const w = new World(1, { quorum: 'verified-deaths', process: 'of this machine' });
  w.weather = { loss: 0, duplication: 0, delayMin: 0.1, delayMax: 20 };
  const sent = new Map<string, number>();
  w.watch = (_, output) => {
    if (output.kind !== 'send') return;
    const kind = output.message.kind === 'hello' && w.chains.size > 0 ? 'late hello' : output.message.kind;
    sent.set(kind, (sent.get(kind) ?? 0) + 1);
  };
  for (const { name } of w.startAll(names)) w.joinGroup(name, 'g');
  return { w, sent };
}

function untilAllAreIn(w: World): void {
  w.until('all', () => w.settled() && w.get('n0').membership.config?.groups.get('g')?.members.length === 64, 5000);
}

test('the bootstrapper invites a mass start, so few discovering nodes say hello again', (t) => {
  const { w, sent } = throng();
  untilAllAreIn(w);
  t.true((sent.get('late hello') ?? 0) < 16, String(sent.get('late hello')));
});

secondTier('one configuration change lets many newcomers into their group, and as many more into the domain', (t) => {
  const { w } = throng();
  untilAllAreIn(w);
  const sizes = [...[...w.chains.values()][0]!.values()].map(({ nodes, groups }) => {
    return `${nodes.length} ${groups.get('g')?.members.length ?? 0}`;
  });
  t.deepEqual(sizes.slice(-4), ['16 8', '32 16', '64 32', '64 64']);
});

secondTier('newcomers to a large domain send one heartbeat each', (t) => {
  const { w, sent } = throng();
  w.until('thirty-two', () => (w.get('n0').membership.config?.nodes.length ?? 0) >= 32, 5000);
  w.run(30);
  sent.clear();
  untilAllAreIn(w);
  w.run(1000);
  t.true((sent.get('heartbeat') ?? 0) < 100, String(sent.get('heartbeat')));
});

test('a newcomer that never speaks holds up the requests of the others for two heartbeats', (t) => {
  const { w } = throng();
  const oldest = () => w.get('n0').membership;
  w.until('thirty-two', () => (oldest().config?.nodes.length ?? 0) >= 32, 5000);
  w.crash(oldest().config!.nodes.at(-1)!.name);
  t.true(w.until('a proposal', () => oldest().instance.proposer.kind !== 'idle', 2000) < 250);
});
