/** Repeating timers and what came with them, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js periodic-3`. */
import { dispatch, type Ref, spawnStateless } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { type ReplicatedContext, spawnReplicated } from '../../../../../actors/index.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { callAs, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { spawnSharded } from '../../../../../actors/sharding/index.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { jobs } from '../../../../../actors/toolkit/index.js';
import { ann, type places } from './forms.js';
import { copyDisks } from './voters.js';

/** The period of the timers. Each has ticked once when the nodes are killed. */
export const every = 30_000;

/** What the program has in one place: in logs, or in snapshots. */
export type Place = ReturnType<typeof spawnPlace>;

/** What the program has at one node. */
export type Periodic = Record<(typeof places)[number], Place> & {
  /** Its logs have a snapshot, and after it sends to a plain actor. */
  readonly both: Place['actor'];
  /** What the node's plain actor has got. */
  readonly heard: readonly string[];
};

/** A function that keeps its messages. Two of them have an effect. */
function keeperFor(listener: Ref<string>) {
  return (list: string[], message: string, ctx: Pick<ReplicatedContext<string>, 'after' | 'send'>): string[] => {
    if (message === 'start') ctx.after(100, 'tick', { name: 'beat', every });
    if (message === 'tell') ctx.send(listener, 'told');
    return [...list, message];
  };
}

/** One of each kind. The method `ring` throws and the job never ends, until the program `isMended`. */
function spawnPlace(system: Ref<never>, place: string, listener: Ref<string>, isMended: boolean) {
  const props = { durable: true };
  const [keep, initialState] = [keeperFor(listener), [] as string[]];
  const bell = defineObject({
    state: () => [] as string[],
    methods: {
      start(ctx): void {
        ctx.state.push('start');
        ctx.after(100, this, { name: 'beat', every }).tick();
      },
      tick: (ctx): void => void ctx.state.push('tick'),
      tell(ctx): void {
        ctx.state.push('tell');
        ctx.send(listener, 'told');
      },
      wind(ctx): void {
        ctx.after(100, this, { name: 'alarm' }).ring();
      },
      ring(ctx): void {
        if (!isMended) throw new RangeError('too early');
        ctx.state.push('rung');
      },
      cancel: (ctx, name: string): void => ctx.cancel(name),
    },
  });
  return {
    actor: spawnReplicated(system, keep, `${place}-actor`, { ...props, initialState }),
    keyed: spawnSharded(system, keep, `${place}-keyed`, { ...props, initialState, shards: 1 }).of('k'),
    objects: spawnObjects(system, bell, `${place}-objects`, { ...props, shards: 1, attempts: 1 }),
    queue: jobs<string>(system, `${place}-queue`, (data) => (isMended ? data : new Promise<never>(() => {})), {
      durable: true,
    }),
  };
}

/** The program of one node. */
export function spawnPeriodic(system: Ref<never>, isMended: boolean): Periodic {
  const heard: string[] = [];
  const listener = spawnStateless(system as Ref<string>, (message: string) => void heard.push(message), 'listener');
  return {
    log: spawnPlace(system, 'log', listener, isMended),
    snapshot: spawnPlace(system, 'snapshot', listener, isMended),
    both: spawnReplicated(system, keeperFor(listener), 'both', { initialState: [], durable: true, snapshotEvery: 4 }),
    heard,
  };
}

async function writePlace(domain: TestDomain<unknown>, { actor, keyed, objects, queue }: Place): Promise<void> {
  for (const message of ['tell', 'start'] as const) {
    dispatch(actor, message);
    dispatch(keyed, message);
    await domain.until(objects.of('k')[message]());
  }
  for (const key of ['retried', 'cancelled']) await domain.until(objects.of(key).wind());
  const repetition = callAs(objects.of('refused'), { user: ann, idempotencyKey: 'thrown', isRepetition: true });
  await domain.until(repetition.ring().catch(String));
  await domain.until(queue.repeat('every', 'data', { every: 1000, skipStale: true }));
  await domain.until(queue.repeat('cron', 'data', { cron: '* * * * * *', timeZone: 'UTC', skipStale: true }));
  await domain.advance(3000);
}

/** Writes the directory `periodic`, of three killed nodes. */
export async function writePeriodic(folder: string): Promise<void> {
  const groups = { directory: 'periodic' };
  const domain = await testDomain({ groups, spawn: (system) => spawnPeriodic(system, false) });
  const { log, snapshot, both } = domain.node('a').actors;
  for (const place of [log, snapshot]) await writePlace(domain, place);
  for (let count = 0; count < 6; count++) {
    dispatch(both, 'tell');
    await domain.advance(200);
  }
  // unlike `snapshotEvery`, this reaches a queue and leaves no message behind
  for (const node of ['a', 'b', 'c'])
    for (const [group, member] of hostOf(domain.node(node).system).members)
      if (group.includes('snapshot-')) snapshotSoon(member);
  await domain.advance(500);
  copyDisks(domain, folder);
}
