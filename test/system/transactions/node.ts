/** A process with the workload of transactions. Its arguments are those of `../chaos/objects/node.ts`. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { start } from 'nact';
import { backup, domain, groups, leaveDomain, versions } from '../../../actors/index.js';
import { combineLatest, filter, firstValueFrom } from 'rxjs';
import { unfinishedAt } from '../../verification/transactions/rest.js';
import type { Word } from '../../verification/transactions/told.js';
import { Workload } from '../../verification/transactions/workload.js';
import { tellAs } from '../chaos/objects/telling.js';
import type { Setup } from '../chaos/sharding/told.js';
import { transportOf } from '../chaos/sharding/transport.js';

/** Without a bound, a busy machine would queue calls until they time out. */
const openMax = 3;

const [release, timeLimit] = [Number(process.argv[2]), Number(process.argv[3])];
const { label, options, network, props, keys, rate } = JSON.parse(process.argv[4]!) as Setup;
const system = start(groups({ ...options, disposable: !options.directory, transport: await transportOf(network) }));
const program = { label, release, keys, props: { ...props, timeLimit } };
const workload = new Workload(system, program, { random: Math.random, clock: Date.now, io: sleep, tell });
let stallsAfter: ((word: Word) => boolean) | undefined;

function tell(word: Word): void {
  tellAs(label, word);
  if (!stallsAfter?.(word)) return;
  stallsAfter = undefined;
  // the commit that follows may or may not have left
  setTimeout(stall, 5 * Math.random());
}

function stall(): void {
  tellAs(label, { event: 'stalled' });
  process.kill(process.pid, 'SIGSTOP');
}

/** True if an atomic method has used other objects, and is about to commit. */
function isDeciding(word: Word): boolean {
  return word.event === 'return' && !word.hasThrown && word.deeds.some((deed) => 'visits' in deed);
}

const commands: Record<string, (argument: string) => unknown> = {
  'stall as a root': () => void (stallsAfter = isDeciding),
  'stall as a participant': () => void (stallsAfter = ({ event }) => event === 'visited'),
  split: () => Promise.all(Object.values(workload.types).map((objects) => objects.split(0))),
  backup: (folder) => backup(system, folder).then(() => undefined),
  versions: () => ({ unneeded: versions(workload.objects).unneeded.map(String) }),
  rest: () => clearInterval(calling),
  unfinished: async () => ({ faults: await unfinishedAt(system, workload) }),
  indexes: async () => ({ faults: await workload.faultsInIndexes() }),
  'call all': () => workload.callAll(),
  lag: async () => ({ faults: await workload.watcher.lag() }),
  lists: () => workload.lists(),
};

const placements = combineLatest([workload.types.x.placement, workload.types.y.placement]);
const watching = domain(system).views.subscribe({ complete: () => process.exit(1) });
placements.subscribe(([x, y]) => {
  const isSettled = x.isSettled && y.isSettled && isDeepStrictEqual(x.nodes.toSorted(), y.nodes.toSorted());
  tellAs(label, { event: 'placement', placement: { ...x, isSettled } });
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
const calling = setInterval(() => workload.isLeaving || workload.open >= openMax || workload.step(), 1000 / rate);
for await (const line of createInterface({ input: process.stdin })) {
  const [command = '', argument = ''] = line.split('\t');
  tellAs(label, { event: command, entries: await commands[command]?.(argument) });
}
process.exit(1);
