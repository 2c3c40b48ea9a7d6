/**
 * Runs transactions that forget an `await`, and prints what each has left. The argument names what the program does to
 * `process.emit` meanwhile, or `node:domain`, in which it then calls. The library is first imported during a request.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { onExit } from 'signal-exit';

const original = Reflect.get(process, 'emit') as unknown;
const define = (writable: boolean) => () =>
  void Reflect.defineProperty(process, 'emit', { value: original, writable, configurable: writable });
const disturbances: Record<string, () => void> = {
  nothing: () => undefined,
  'node:domain': () => undefined,
  'signal-exit': () => onExit(() => undefined)(),
  redefining: define(true),
  freezing: define(false),
  'removing listeners': () => void process.removeAllListeners('unhandledRejection'),
};
const name = process.argv[2] as string;
const disturb = disturbances[name] as () => void;

const requests = new AsyncLocalStorage<string>();
const { groups, leaveDomain, memory, memoryHub, read, defineObject, spawnObjects } = await requests.run(
  'ann',
  async () => ({
    ...(await import('../../../actors/index.js')),
    ...(await import('../../../actors/objects/index.js')),
  }),
);

const system = start(groups({ domain: 'forgetful', transport: memory(memoryHub()) }));
const product = defineObject({
  state: () => 10,
  methods: { take: (ctx) => --ctx.state, refuse: (): Promise<void> => Promise.reject(new RangeError('refused')) },
});
const products = spawnObjects(system, product, 'products', { shards: 1 });

async function takeTooMuch(key: string): Promise<void> {
  await products.of(key).take();
  throw new RangeError('sold out');
}

async function failSoon(): Promise<void> {
  await sleep(1);
  throw new RangeError('late');
}

const order = defineObject({
  state: () => 0,
  atomic: ['direct', 'chained', 'earlier', 'helper', 'all', 'harmless'],
  methods: {
    async direct({ key }) {
      await products.of(key).take();
      disturb();
      void products.of('bank').refuse();
    },
    chained({ key }) {
      const taken = products.of(key).take();
      void taken.then(() => products.of('bank').refuse()).finally(disturb);
    },
    async earlier({ key }) {
      void products.of('bank').refuse();
      disturb();
      await products.of(key).take();
      await products.of('bank').take();
    },
    helper({ key }) {
      void takeTooMuch(key);
      disturb();
    },
    all: ({ key }) => void Promise.all([key].map(takeTooMuch)),
    harmless: ({ key }) => void products.of(key).take(),
    async ordinary() {
      // an assignment never gets past the hook; other changes are undone when the library next has a turn
      if (name === 'signal-exit') disturb();
      void failSoon();
      await sleep(20);
    },
    request: () => requests.getStore() ?? 'no request',
  },
});
const orders = spawnObjects(system, order, 'orders', { shards: 1 });

console.log(await requests.run('bob', () => orders.of('first').request()));
for (const method of ['direct', 'chained', 'earlier', 'helper', 'all', 'harmless', 'ordinary'] as const) {
  disturb();
  const call = (): Promise<void> => orders.of(method)[method]();
  const ended =
    name === 'node:domain' ? (await import('node:domain')).create().on('error', console.log).run(call) : call();
  const end = await ended.then(
    () => 'returns',
    ({ message }: Error) => /while (its call of \S+) is open/.exec(message)?.[1] ?? message,
  );
  console.log(`${method}: ${end}, ${await read(products.of(method), (stock) => stock)} left`);
}
await leaveDomain(system);
