/** Every stored form of objects, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js forms-3`. */
import { dispatch, type Ref } from 'nact';
import { explain } from '../../../../../actors/index.js';
import { callAs, defineObject, type ObjectProps, spawnObjects } from '../../../../../actors/objects/index.js';
import type { Control } from '../../../../../actors/objects/replica/records/shard.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { copyDisks } from './voters.js';

/** The names of two kinds with one history. The first has it all in its log, the second in its snapshot. */
export const places = ['log', 'snapshot'] as const;

/** One value of each packed form: a number, a text, a short encoding and a long one. */
export const packings: readonly unknown[] = [1, 'żółć', { a: [2n] }, ['long'.repeat(300)]];

/** The user of most calls with an idempotency key. */
export const ann = { id: 'ann' };

/** The context of a sender's span. */
const trace = new Uint8Array(25).fill(1);

/** The timers are due after so many milliseconds. */
export const dueMillis = 3_600_000;

/** The spawned objects of one name. */
export type Files = ReturnType<typeof spawnFiles>;

/** Lists with some methods that fail, until the program `isMended`. */
function spawnFiles(system: Ref<never>, name: string, isMended: boolean, props: ObjectProps) {
  const seen = new Set<string>();
  const failOnce = (what: string): void => {
    if (isMended || seen.has(what)) return;
    seen.add(what);
    throw new RangeError('too early');
  };
  const file = defineObject({
    state: () => [] as unknown[],
    emits: packings[0],
    methods: {
      add(ctx, value: unknown): unknown {
        ctx.state.push(value);
        ctx.emit(value);
        return value;
      },
      shy(ctx): void {
        failOnce(ctx.key);
        ctx.state.push('once');
      },
      plan(ctx): void {
        for (const name of ['named', 'cancelled', 'cancelled later']) ctx.after(dueMillis, this, { name }).add(name);
        ctx.after(dueMillis + 1, this).add('unnamed');
        ctx.cancel('cancelled');
      },
      cancel: (ctx, name: string): void => ctx.cancel(name),
      post: (ctx, to: string): void => ctx.send(files.of(to), ['copy']),
      /** Its first call throws and its second has effects, so it leaves each kind of memo. */
      async copy(ctx): Promise<void> {
        const copy = files.of(`copy of ${ctx.key}`);
        const first = await copy.shy().catch(String);
        await copy.shy();
        if (!isMended) throw new Error('not yet');
        ctx.state.push(first);
      },
      async pass(ctx, failsOnce: boolean): Promise<void> {
        await files.of('passed').add(ctx.key);
        if (failsOnce) failOnce(ctx.key);
      },
      drop: (ctx): void => ctx.remove(),
    },
  });
  const files = spawnObjects(system, file, name, { shards: 1, durable: true, attempts: 6, ...props });
  return files;
}

/** The objects of both {@link places}. */
export function spawnForms(system: Ref<never>, isMended: boolean): Record<(typeof places)[number], Files> {
  return {
    log: spawnFiles(system, 'log', isMended, {}),
    snapshot: spawnFiles(system, 'snapshot', isMended, { snapshotEvery: 1 }),
  };
}

/** Makes what is over by the end, and so leaves records alone; and the failed sends. */
async function writePast(domain: TestDomain<unknown>, files: Files): Promise<void> {
  await domain.until(Promise.all([files.of('gone').add(1), files.of('gone').drop(), files.of('quick').pass(false)]));
  dispatch(files.of('slow'), ['pass', true]);
  for (const key of ['discarded', 'failed']) {
    await domain.until(files.of('clerk').post(key));
    await domain.advance(5000);
    const [ask, { group }] = [askingAt(domain, 'a'), explain(files.of(key))];
    const { id } = (await ask(group, 'failed.list', { offset: 0 })).rows[0]!;
    await ask(group, key === 'failed' ? 'failed.retry' : 'failed.remove', { id });
  }
  await domain.advance(240_000);
}

/** Makes the timers, receipts and events, the answers of a session, and sends that wait. */
async function writePresent(domain: TestDomain<unknown>, files: Files): Promise<void> {
  const till = files.of('till');
  await domain.until(files.of('clock').plan());
  for (const [i, value] of packings.entries())
    await domain.until(callAs(till, { user: ann, idempotencyKey: `order ${i}` }).add(value));
  await domain.until(callAs(till, { idempotencyKey: 'order 0', fingerprint: 'print' }).add('for nobody'));
  await domain.until(
    Promise.allSettled([
      callAs(files.of('refused'), { idempotencyKey: 'thrown', isRepetition: true }).shy(),
      callAs(files.of('half'), { user: ann, idempotencyKey: 'half done' }).copy(),
    ]),
  );
  for (const call of [['copy'], ['add', 'behind']]) {
    const send: Control = { $object: 'send', source: 'a sender', call, trace };
    dispatch(files.of('waiting'), send as never);
  }
  await domain.until(files.of('session').add('unheard'));
}

/** Gives the objects of both places all their forms. */
export async function writeHistory(domain: TestDomain<unknown>, actors: ReturnType<typeof spawnForms>): Promise<void> {
  for (const write of [writePast, writePresent]) for (const place of places) await write(domain, actors[place]);
  await domain.advance(500);
}

/** Writes the directory `forms`, of three killed nodes. */
export async function writeForms(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'forms' }, spawn: (system) => spawnForms(system, false) });
  await writeHistory(domain, domain.node('a').actors);
  copyDisks(domain, folder);
}
