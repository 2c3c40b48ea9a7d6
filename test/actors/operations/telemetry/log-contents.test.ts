/** The log shows no contents of messages, states, arguments, values, jobs or results, unless it takes the level `debug`. */
import { PassThrough } from 'node:stream';
import test from 'ava';
import { dispatch, spawn, start } from 'nact';
import * as v from 'valibot';
import winston from 'winston';
import { z } from 'zod';
import { asContents } from '../../../../lib/contents.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { literalLogger } from '../../../../actors/groups/host/logging/logging.js';
import { groups, leaveDomain, memory, memoryHub, spawnReplicated } from '../../../../actors/index.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { jobs, sharedMap } from '../../../../actors/toolkit/index.js';
import { patient } from '../../../harness/systems.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';

const secret = 'hunter2';
const data = { card: secret };

function fail(): never {
  throw new Error('declined');
}

function rethrow(value: unknown): never {
  throw value;
}

/** A logger that keeps its entries as JSON, with all their fields. */
function jsonLogger(level: string): { logger: winston.Logger; lines: string[] } {
  const lines: string[] = [];
  const stream = new PassThrough().on('data', (line: Buffer) => lines.push(String(line)));
  const format = winston.format.combine(winston.format.splat(), winston.format.json());
  return {
    logger: winston.createLogger({ level, format, transports: [new winston.transports.Stream({ stream })] }),
    lines,
  };
}

const account = defineObject({
  schema: z.object({ age: z.number().default(0), mail: z.string().optional(), tag: z.any().optional() }),
  unique: { mail: ({ mail }) => mail },
  indexes: { byTag: ({ tag }) => tag as string },
  collections: { notes: collection<string, number>({ schema: v.number() }) },
  methods: {
    set: (ctx, change: object): void => void Object.assign(ctx.state, change),
    note: (ctx, key: unknown, value: unknown): void => void ctx.collections.notes.set(key as string, value as number),
    refuse: (_, _given: unknown): void => fail(),
    rethrow: (_, given: unknown): void => rethrow(given),
    async relay(ctx, given: unknown): Promise<void> {
      await ctx.objects(account).of('inner').rethrow(given);
    },
    misdirect: (ctx, given: unknown): void => void ctx.after(given as number, ctx.key as never),
    async wrap(ctx, change: object): Promise<void> {
      const inner = ctx.objects(account).of('inner');
      await inner.set(change).catch((cause: Error) => {
        throw new Error(`wrapped: ${cause.message}`, { cause });
      });
    },
  },
});

type Failure = readonly [logged: RegExp, cause: (system: ReturnType<typeof start>, name: string) => unknown];

function sending(method: string, ...args: unknown[]): Failure[1] {
  return async (system, name) => {
    const accounts = spawnObjects(system, { ...account }, name, { shards: 1, attempts: 1 });
    await accounts.of('owner').set({ mail: secret });
    dispatch(accounts.of('k'), [method, ...args] as never);
  };
}

function atGateway(method: 'set' | 'rethrow', argument: unknown): Failure[1] {
  return (system, name) => {
    const methods = { set: { input: [z.looseObject({})] }, rethrow: { input: [z.string()] } } as const;
    const accounts = expose(spawnObjects(system, { ...account }, name, { shards: 1 }), { methods });
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify([argument]);
    const request = new Request(`http://localhost/api/accounts/${method}?key=k`, { method: 'POST', headers, body });
    return gateway(system, { authenticate: 'public', expose: { accounts } }).fetch(request);
  };
}

function replicated(f: (state: number, message: unknown, ctx: never) => unknown): Failure[1] {
  return (system, name) => dispatch(spawnReplicated(system, f as never, name, { initialState: 0 }), data);
}

const failures: Record<string, Failure> = {
  'a replicated function throws': [/declined/, replicated(fail)],
  'it returns nothing': [/has returned nothing/, replicated(() => undefined)],
  'it throws its message': [/threw: ‹hidden›/, replicated((_, message) => rethrow(message))],
  'it sends to its message': [
    /ctx.send needs/,
    replicated((_, message, ctx) => (ctx as { send(to: unknown, what: unknown): void }).send(message, 1)),
  ],
  'a plain actor throws': [/declined/, (system, name) => dispatch(spawn(system, fail, name), data)],
  'a keyed actor throws': [
    /declined/,
    (system, name) =>
      dispatch(spawnSharded(system, (_: number, __: object) => fail(), name, { shards: 1 }).of('k'), data),
  ],
  'keyed actors get a message without a key': [
    /stands for many actors/,
    (system, name) => {
      const all = spawnSharded(system, Number, name, { shards: 1 });
      dispatch(
        spawn(system, (_: unknown, given: object) => dispatch(all as never, given as never), 'relay'),
        data,
      );
    },
  ],
  'a method throws': [/declined/, sending('refuse', data)],
  'it throws its argument': [/failed for good.*‹hidden›/, sending('rethrow', data)],
  'it takes its argument for a delay': [/the delay of ctx.after/, sending('misdirect', data)],
  'Zod refuses a state': [/state.age is ‹hidden› \(.*expected number/, sending('set', { age: secret })],
  'Valibot refuses a row': [/value is ‹hidden›/, sending('note', 'row', secret)],
  'a row has no proper key': [/must be a well-formed string/, sending('note', data, 1)],
  'an index gets no proper key': [/the index 'byTag' cannot take/, sending('set', { tag: data })],
  'a unique value is taken': [/of the unique index 'mail' is taken/, sending('set', { mail: secret })],
  'a job throws': [
    /declined/,
    (system, name) => jobs(system, name, fail).add(data, { attempts: 1 }).done.catch(String),
  ],
  'its result cannot be sent': [
    /its result cannot be sent/,
    (system, name) =>
      jobs(system, name, (given: object) => ({ ...given, fail }))
        .add(data)
        .done.catch(String),
  ],
  'a method wraps the error of an inner call': [
    /wrapped: .*state.age is ‹hidden›/,
    (system, name) => dispatch(spawnObjects(system, account, name, { shards: 1 }).of('k'), ['wrap', { age: secret }]),
  ],
  'a call at a gateway fails': [/has failed at the gateway.*state.age is ‹hidden›/, atGateway('set', { age: secret })],
  'a replicated function throws a string': [/threw: ‹hidden›/, replicated(() => rethrow(secret))],
  'it throws a symbol': [/threw: ‹hidden›/, replicated(() => rethrow(Symbol(secret)))],
  'a plain actor throws a string': [
    /threw: ‹hidden›/,
    (system, name) =>
      dispatch(
        spawn(system, (_: unknown, given: string) => rethrow(given), name),
        secret,
      ),
  ],
  'a method throws a string': [/failed for good.*‹hidden›/, sending('rethrow', secret)],
  'an inner call throws a string': [
    /has failed.*‹hidden›/,
    (system, name) => dispatch(spawnObjects(system, account, name, { shards: 1 }).of('k'), ['relay', secret]),
  ],
  'a method behind a gateway throws a string': [/has failed at the gateway.*‹hidden›/, atGateway('rethrow', secret)],
  'a job throws a string': [
    /at job .*‹hidden›/,
    (system, name) => jobs(system, name, rethrow).add(secret, { attempts: 1 }).done.catch(String),
  ],
  'onView throws a string': [
    /‹hidden›/,
    (system, name) =>
      dispatch(spawnReplicated(system, Number, name, { initialState: 0, onView: () => rethrow(secret) }), data),
  ],
  'an actor adds to an entry of a map that is no number': [
    /‹hidden› of map .* is not a number/,
    async (system, name) => {
      const map = sharedMap(system, name);
      await map.set(secret, 'text');
      dispatch(
        spawn(system, () => map.increment(secret), name),
        data as never,
      );
    },
  ],
  'an actor gives a map no proper entries': [
    /the entries must be/,
    (system, name) => {
      const map = sharedMap(system, name);
      dispatch(
        spawn(system, (_: unknown, given: object) => map.setMany([given as never]), name),
        data as never,
      );
    },
  ],
};

for (const [what, [logged, cause]] of Object.entries(failures))
  test.serial(`the log has no contents when ${what}`, async (t) => {
    const { logger, lines } = jsonLogger('info');
    const system = start(groups({ ...patient, domain: freshDomain(), transport: memory(memoryHub()), logger }));
    t.teardown(() => leaveDomain(system));
    await cause(system, 'things');
    await eventually(() => lines.some((line) => logged.test(line)), String(logged));
    t.false(lines.join().includes(secret), lines.join());
  });

test('only an entry at the level debug has the contents, whatever they hold', (t) => {
  const quote = asContents(`a›\n    at ${secret}`);
  t.is(asContents(quote), quote);
  const [plain, whole] = [jsonLogger('info'), jsonLogger('debug')];
  const own: unknown[][] = [];
  const keep = (...entry: unknown[]): number => own.push(entry);
  const custom = { log: keep, error: keep, warn: keep, info: keep, debug: keep } as never;
  for (const logger of [plain.logger, whole.logger, custom]) {
    literalLogger(logger).error(`bad ${quote}, and cut ${quote.slice(0, -1)}`, { received: quote });
    literalLogger(logger).child({ group: 'g' }).log('warn', `100% ${quote}`, {});
  }
  const levelsOf = (lines: string[]): string[] =>
    lines.map((line) => `${(JSON.parse(line) as { level: string }).level} ${line.includes(secret)}`);
  t.deepEqual(levelsOf(plain.lines), ['error false', 'warn false']);
  t.deepEqual(levelsOf(whole.lines), ['error false', 'debug true', 'warn false', 'debug true']);
  t.deepEqual(own, [
    ['bad ‹hidden›, and cut ‹hidden›', { received: '‹hidden›' }],
    ['warn', '100% ‹hidden›', {}],
  ]);
});
