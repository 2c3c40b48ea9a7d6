/**
 * A million datagrams of a stranger to the domain's multicast address, while three members send as much as is
 * taken: nothing of it is delivered, nobody is suspected, and the members' own traffic goes on nearly as if there were none. Two in five
 * are noise; the others begin as the domain's own do, or are recorded ones, whole or cut off. Without a key, then under one.
 *
 * Stretches with and without the flood take turns, so that what else goes on at the machine falls on both. A stranger has a processor of
 * its own; here it shares the members'. So the normal is what they do while the same process sends as much to where nobody listens.
 *
 * The rate of these stretches follows the machine's speed. The rest of the million then comes in one piece, ten thousand a second or
 * more on any machine. It counts for all bars but those of throughput and stalls.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { domainMulticast } from '../../../transport/addresses.js';
import type { FloodAssignment, Flooder } from './flooder.js';
import type { FloodNode, FloodNodeAssignment } from './flood-node.js';
import { startRemote, type Remote } from '../../harness/remote.js';
import { type Stage } from '../../harness/stage.js';
import { bareStart } from './references.js';
import { medianOf, most, rounded, sameness, spread, type Report, type Trial } from './trial.js';
import { freshDomain } from '../../harness/waiting.js';

const names = ['a', 'b', 'c'] as const;
/** That is ten thousand a second where Node.js starts in 25 ms. */
const perBareStart = 250;
const finalPerSecondMin = 10_000;
const shareMin = 0.8;
/** Times the longest stall without a flood. One below half a bare start is chance, and counts as that much. */
const stallTimesMax = 2;
const grownBytesMax = 48 * 1024 * 1024;
/** Of what was sent; what is lost where sockets are full is not the members' to count. */
const countedShareMin = 0.5;
/** Log lines of all members, however many datagrams there are. */
const linesMax = 20;
const warmUpMillis = 3000;
const settleMillis = 200;
/** So many of these at most until all have applied what was sent. */
const settlesMax = 50;

/** How long, and how often. */
interface Effort {
  readonly stretches: number;
  readonly millis: number;
  /** The least number of datagrams in all. */
  readonly datagrams: number;
}

interface Measured {
  /** Deliveries a second at the slowest member. */
  readonly rate: number;
  readonly stall: number;
}

type Nodes = readonly Remote<FloodNode>[];

function onAll<K extends keyof FloodNode>(nodes: Nodes, what: K) {
  return Promise.all(nodes.map((node) => node.call(what, null as never))) as Promise<
    Awaited<ReturnType<FloodNode[K]>>[]
  >;
}

async function measure(nodes: Nodes, millis: number, during: () => Promise<unknown>): Promise<Measured> {
  await sleep(settleMillis);
  await onAll(nodes, 'stretch');
  const begun = performance.now();
  await Promise.all([sleep(millis), during()]);
  const stretches = await onAll(nodes, 'stretch');
  const seconds = (performance.now() - begun) / 1000;
  return {
    rate: Math.min(...stretches.map(({ deliveries }) => deliveries)) / seconds,
    stall: most(stretches.map(({ stall }) => stall)),
  };
}

const dropped = [
  'droppedMalformed',
  'droppedForeign',
  'droppedUnknown',
  'datagramsNotAuthentic',
  'datagramsSeenBefore',
  'datagramsNotProven',
] as const;

/** What all members have dropped, whatever for. */
async function countDropped(nodes: Nodes): Promise<number> {
  const all = await onAll(nodes, 'statistics');
  return all.reduce((sum, counts) => sum + dropped.reduce((own, name) => own + (counts[name] ?? 0), 0), 0);
}

/** What the members have, once they have applied so many; a machine that is busy may take a while to that. */
async function statesAfter(nodes: Nodes, count: number) {
  for (let left = settlesMax; ; left -= 1) {
    const states = await onAll(nodes, 'state');
    if (left === 0 || states.every((state) => state.count === count)) return states;
    await sleep(settleMillis);
  }
}

/** Members under load, with and without a flood. */
export async function floodUnderLoad(
  stage: Stage,
  report: Report,
  { stretches, millis, datagrams }: Effort,
  key: string | null,
): Promise<void> {
  // before the members take all processors
  const start = await bareStart(25);
  const stallMillisMin = start.millis / 2;
  const perSecond = (1000 * perBareStart) / start.millis;
  const domain = freshDomain();
  const nodes: Remote<FloodNode>[] = [];
  for (const name of names) {
    const assignment: FloodNodeAssignment = { domain, name, key };
    const node = startRemote<FloodNode>(stage, name, new URL('./flood-node.js', import.meta.url), assignment);
    await node.call('arrived', null);
    nodes.push(node);
  }
  const to: FloodAssignment = { ...domainMulticast(domain), hasKey: key !== null };
  const flooder = startRemote<Flooder>(stage, 'flooder', new URL('./flooder.js', import.meta.url), to);
  const sender = nodes[0] as Remote<FloodNode>;
  await sender.call('send', null);
  await sleep(warmUpMillis);
  await flooder.call('record', null);
  const [views, memory] = [(await onAll(nodes, 'look')).map((look) => look.views), most(await onAll(nodes, 'memory'))];
  const [quiet, elsewhere, flooded]: [Measured[], Measured[], Measured[]] = [[], [], []];
  let [sent, replayed, linesDue] = [0, 0, 0];
  const stretch = { count: Math.round((perSecond * millis) / 1000), perSecond, elsewhere: false };
  const thrown = (what: typeof stretch) => flooder.call('flood', what, (4000 * what.count) / what.perSecond + 10_000);
  const flood = async (what: typeof stretch): Promise<void> => {
    const done = await thrown(what);
    sent += done.sent;
    replayed += done.replayed;
    // one at once, and one at the end of each second that has begun
    linesDue += 1 + Math.ceil(done.millis / 1000);
  };
  for (let i = 0; i < stretches; i++) {
    quiet.push(await measure(nodes, millis, () => Promise.resolve()));
    elsewhere.push(await measure(nodes, millis, () => thrown({ ...stretch, elsewhere: true })));
    // what is in the windows, and what was there long ago
    if (i % 2 === 1) await flooder.call('record', null);
    flooded.push(await measure(nodes, millis, () => flood(stretch)));
  }
  const rest = { count: Math.max(datagrams - sent, stretch.count), perSecond: Math.max(perSecond, finalPerSecondMin) };
  const final = await measure(nodes, 0, () => flood({ ...stretch, ...rest }));
  const number = await sender.call('rest', null);
  const counted = await countDropped(nodes);
  await sleep(settleMillis);
  // in the clear a recorded datagram is one that comes twice, which networks do
  const expected = (key === null ? sent - replayed : sent) * nodes.length;
  const rates = (list: readonly Measured[]) => list.map(({ rate }) => rate);
  const stalls = (list: readonly Measured[]) => list.map(({ stall }) => stall);
  const rate = medianOf(rates(flooded));
  report.measure('datagrams', `${sent}, ${replayed} of them recorded; ${rounded(perSecond)} a second in the stretches`);
  report.measure('deliveries a second, nothing else at the machine', spread(rates(quiet)));
  report.measure('deliveries a second, as much sent to nobody', spread(rates(elsewhere)));
  // in pairs, since the speed of a shared machine drifts within seconds
  const share = medianOf(flooded.map((each, i) => each.rate / (elsewhere[i] as Measured).rate));
  report.atLeast('throughput under the flood', share, shareMin, 'of the normal', spread(rates(flooded)));
  report.measure('the same, of that with nothing else', rounded(rate / medianOf(rates(quiet))));
  report.measure(
    `throughput under ${rounded(rest.perSecond)} a second`,
    rounded(final.rate / medianOf(rates(elsewhere))),
  );
  report.measure('longest stall of an event loop without', `${spread(stalls([...quiet, ...elsewhere]))} ms`);
  const stall = most(stalls(flooded));
  const normal = {
    name: 'that without',
    millis: Math.max(stallMillisMin, most(stalls([...quiet, ...elsewhere]))),
  };
  report.within('longest stall of an event loop', stall, stallTimesMax, normal, spread(stalls(flooded)));
  const looks = await onAll(nodes, 'look');
  const problems = looks.flatMap((look) => look.problems);
  report.atMost('suspicions, new lives, failed multicasts', problems.length, 0, '', problems.slice(0, 3).join('; '));
  report.must(
    'no view change',
    looks.every((look, i) => look.views === views[i]),
    `${looks.map((l) => l.views).join()}`,
  );
  report.atMost(
    'log lines',
    looks.reduce((sum, { lines }) => sum + lines, 0),
    // under a key each member says once a second how many were not authentic
    linesMax + (key === null ? 0 : nodes.length * linesDue),
    '',
  );
  const states = await statesAfter(nodes, number);
  const different = new Set(states.map(({ count, hash }) => `${count} ${hash}`)).size;
  report.must('states', different === 1, sameness(different));
  report.must(
    'delivered: what was sent, and nothing else',
    states[0]?.count === number,
    `${states[0]?.count ?? 'nothing'} of ${number}`,
  );
  const grown = most(await onAll(nodes, 'memory')) - memory;
  report.atMost('memory that members have grown by', grown / 1e6, grownBytesMax / 1e6, 'MB');
  report.atLeast('dropped and counted', counted / expected, countedShareMin, 'of all', `${counted}`);
  for (const { child, exited } of [...nodes, flooder]) {
    child.kill();
    await exited;
  }
}

/** A million of them. */
export const flood: Trial = {
  name: 'flood',
  shows:
    "250 of a stranger's datagrams in the time of a bare start leave a loaded group at least 80 % of its throughput, and a million change nothing",
  async run(stage, report, length) {
    const effort =
      length === 'long'
        ? { stretches: 60, millis: 500, datagrams: 1e6 }
        : { stretches: 15, millis: 500, datagrams: 60_000 };
    for (const key of [null, randomBytes(32).toString('hex')]) {
      report.measure('key', key === null ? 'none' : 'one');
      await floodUnderLoad(stage, report, effort, key);
    }
  },
};
