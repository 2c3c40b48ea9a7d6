/**
 * A process with the workload of objects, for `../sharding/cluster.ts`. Its arguments are the release, the time limit
 * and the setup. It leaves on SIGTERM, and ends when its node does.
 */
import { stat } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { start } from 'nact';
import { domain, groups, leaveDomain, versions } from '../../../../actors/index.js';
import { combineLatest, filter, firstValueFrom } from 'rxjs';
import { allSteps, sightOf, steps } from '../../../actors/sharding/splitting/steps.js';
import { leftoversAt, removeOrphansAt } from '../../../verification/objects/leftovers.js';
import { name, Workload } from '../../../verification/objects/workload.js';
import type { Setup } from '../sharding/told.js';
import { transportOf } from '../sharding/transport.js';
import { tellAs } from './telling.js';

/** Without a bound, a busy machine would queue calls until they time out. */
const openMax = 4;

const [release, timeLimit, setup] = process.argv.slice(2).map((each): unknown => JSON.parse(each)) as [
  number,
  number,
  Setup,
];
const { label, options, network, props, keys, rate } = setup;
const system = start(groups({ ...options, disposable: !options.directory, transport: await transportOf(network) }));
const errands = { props: { shards: 2, timeout: 1000 }, hasRelays: true, hasHolds: true };
const program = { label, release, keys, errands, props: { ...props, timeLimit } };
const tell = (word: object): void => tellAs(label, word);
const workload = new Workload(system, program, { random: Math.random, clock: Date.now, io, tell });
let mustStall = false;

async function io(millis: number): Promise<void> {
  await Promise.all([stat(process.execPath), sleep(millis)]);
  if (!mustStall) return;
  mustStall = false;
  stall();
}

function stall(): void {
  tell({ event: 'stalled' });
  process.kill(process.pid, 'SIGSTOP');
}

/** Splits the first group that can, and stalls as soon as this node sees the step of this index, or a later one. */
async function stallInSplit(index: number): Promise<void> {
  const { objects } = workload;
  const { first, last } = (await firstValueFrom(objects.placement)).groups.find((each) => each.first < each.last)!;
  const sight = () => sightOf(system, name, first, (first + last + 1) >> 1);
  void objects.split(first);
  while (!allSteps.slice(index).some((step) => steps[step](sight()))) await nextTurn();
  stall();
}

const commands: Record<string, () => unknown> = {
  ...Object.fromEntries(allSteps.map((step, i) => [`split until ${step}`, () => stallInSplit(i)])),
  stall: () => void (mustStall = true),
  rest: () => clearInterval(calling),
  histories: () => workload.histories(),
  errands: () => workload.errandCommits(),
  leftovers: () => removeOrphansAt(system).then(async () => ({ all: await leftoversAt(system) })),
  versions: () => ({ unneeded: versions(workload.objects).unneeded.map(String) }),
};

const placements = combineLatest([workload.objects.placement, workload.errands.desks.placement]);
const watching = domain(system).views.subscribe({ complete: () => process.exit(1) });
// the next fault must wait for the replicas of the desks too
placements.subscribe(([lists, desks]) => {
  const isSettled =
    lists.isSettled && desks.isSettled && isDeepStrictEqual(lists.nodes.toSorted(), desks.nodes.toSorted());
  tell({ event: 'placement', placement: { ...lists, isSettled } });
});
process.once('SIGTERM', () => {
  workload.isLeaving = true;
  watching.unsubscribe();
  void leaveDomain(system, { grace: 30_000 }).then(() => setImmediate(() => process.exit(0)));
});
// after a restart of all, a shard counts as lost until the machines with its logs are back
await firstValueFrom(
  placements.pipe(filter((both) => both.flatMap(({ shards }) => shards).every(({ holders }) => holders.length > 0))),
);
// a step makes two calls on average
const calling = setInterval(() => workload.isLeaving || workload.open >= openMax || workload.step(), 2000 / rate);
for await (const command of createInterface({ input: process.stdin }))
  tell({ event: command, entries: await commands[command]?.() });
process.exit(1);
