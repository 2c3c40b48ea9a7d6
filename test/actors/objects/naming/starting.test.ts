/** Work that reaches a process between its spawns waits for the rest, and takes effect once. */
import test, { type ExecutionContext } from 'ava';
import { callAs, defineObject, provide, service, spawnObjects } from '../../../../actors/objects/index.js';
import { domainOf, never } from '../scripted.js';

const bank = service<() => unknown>('bank');
const early = service<() => void>('early');
const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const late = { ...counter };
const till = defineObject({
  state: () => 0,
  atomic: ['root', 'participant'],
  methods: {
    plain: (ctx) => ctx.objects(late).of('x').add(),
    async journaled(ctx) {
      await ctx.step('reserve', () => ctx.use(early)());
      const count = await ctx.objects(counter).of('x').add();
      await ctx.step('pay', () => ctx.use(bank)());
      return count * (await ctx.objects(late).of('x').add());
    },
    async root(ctx) {
      const [one, other] = await Promise.all([ctx.objects(counter).of('x').add(), ctx.objects(late).of('x').add()]);
      return one * other;
    },
    async parallel(ctx): Promise<number> {
      return this.root(ctx);
    },
    async participant(ctx): Promise<number> {
      return ctx.objects(till).of('other').parallel();
    },
    async nested(ctx): Promise<number> {
      return ctx.objects(till).of('other').journaled();
    },
  },
});

async function starting(t: ExecutionContext) {
  const steps = { reserved: 0, paid: 0 };
  const props = { shards: 1, durable: true };
  const domain = await domainOf(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      provide(system, early, () => void steps.reserved++);
      const finish = (pay = (): unknown => steps.paid++) => {
        provide(system, bank, pay);
        spawnObjects(system, late, 'late', props);
      };
      const counted = spawnObjects(system, counter, 'counters', props).of('x');
      return { finish, counted, ref: spawnObjects(system, till, 'tills', props).of('k') };
    },
  });
  return { domain, steps, ...domain.node('a').actors };
}

for (const method of ['plain', 'journaled', 'parallel', 'nested', 'root', 'participant'] as const)
  test(`a call waits for a process that is starting: ${method}`, async (t) => {
    const { domain, steps, ref, finish } = await starting(t);
    const results = Promise.all([ref[method](), callAs(ref, { idempotencyKey: 'k' })[method]()]).catch(String);
    await domain.advance(2000);
    finish();
    t.deepEqual(await domain.until(results), [1, method === 'plain' ? 2 : 4]);
    const times = method === 'journaled' || method === 'nested' ? 2 : 0;
    t.deepEqual(steps, { reserved: times, paid: times });
  });

test('a method that a crash has interrupted goes on after a slow start', async (t) => {
  const { domain, steps, ref, finish } = await starting(t);
  finish(() => never);
  ref.journaled().catch(String);
  await domain.advance(2000);
  domain.crash('a');
  domain.start('a');
  await domain.advance(3000);
  const again = domain.node('a').actors;
  again.finish();
  await domain.advance(2000);
  t.deepEqual([steps, await domain.until(again.counted.add())], [{ reserved: 1, paid: 1 }, 2]);
});

test('what never comes delays only the first calls, and each learns the cause', async (t) => {
  const { domain, ref } = await starting(t);
  const calls = Array.from({ length: 10 }, () => t.throwsAsync(ref.participant(), { message: /is not spawned/ }));
  await domain.until(Promise.all(calls));
  t.true(domain.log.some((line) => line.includes("methods of 'tills' fail")));
});
