/** `testObject`: one object without a domain. Its methods run and commit by the code that real objects use. */
import { checkMillis, checkOptions } from '../groups/errors/checks.js';
import { pack, type Packed, unpack } from '../storage/codec/packed.js';
import { readItself } from '../groups/messages/references.js';
import { plainUser } from '../objects/client/plain-user.js';
import { ProgressReader } from '../objects/client/progress-reader.js';
import { unlessThrown } from '../objects/indexes/unique-values.js';
import { errorIn, isError, unwrap } from '../objects/model/answer.js';
import { callFor } from '../objects/model/call-as.js';
import { type Code, ObjectType } from '../objects/model/definition.js';
import { methodOf } from '../objects/model/describing.js';
import { CallFailed } from '../objects/model/errors.js';
import { existence } from '../objects/model/exists.js';
import type { Unfilled } from '../objects/model/inference.js';
import { type Chain, chainOf, type Mode, type VisitOrigin } from '../objects/model/origin.js';
import { encodeKey } from '../objects/model/row-keys.js';
import { nameOf } from '../objects/model/services.js';
import type { Caller, ObjectDefinition, ObjectRef } from '../objects/model/types.js';
import { commit } from '../objects/replica/apply.js';
import { endOf } from '../objects/replica/mailboxes.js';
import { type Control, type Effect, emptyShared } from '../objects/replica/records/shard.js';
import { under } from '../objects/replica/rows/areas.js';
import { MemoryRows } from '../objects/replica/rows/memory.js';
import { ObjectItems } from '../objects/replica/rows/object-items.js';
import { RowCodec } from '../objects/replica/rows/row-codec.js';
import { RunContext } from '../objects/run/context.js';
import type { Outcome } from '../objects/run/outcome.js';
import { Run, type Runner, type Scope, scopes } from '../objects/run/run.js';
import { scopeOfCalls, userFor } from '../objects/run/stub.js';
import type { Transcript } from '../objects/run/transcript.js';
import { Misused } from './errors.js';
import { beginningOf } from './object-beginning.js';
import { DirectCalls } from './object-calls.js';
import type { Peer, Peers } from './object-peers.js';
import { TakenValues } from './object-taken.js';
import { type Begin, Branch, type Party, transact } from './object-transaction.js';
import { type Turn, Turns } from './object-turns.js';
import type { ObjectUnderTest, TestObjectOptions } from './object-types.js';
import { TestRef, World } from './object-world.js';

const optionNames = ['initialState', 'timeLimit', 'stateBytesMax', 'initialRows', 'taken', 'stored'];

/** So many timers at one instant count as an endless loop. */
const firingsMax = 20_000;

/** Numbers the objects, since several may have one key. */
let objects = 0;

/** As in a domain, the action of a step may only read, and so may code that outlasts a transaction. */
function modeIn(scope: Scope | undefined): Mode | undefined {
  if (!scope) return undefined;
  const { run, step } = scope;
  return step?.phase === 'open' || (run.isAtomic && !run.isOpen) ? 'stray' : run.mode;
}

/**
 * Runs one object with no domain. It begins with `initialState` and `initialRows`, if given. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = testObject(defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } }));
 * console.log(await counter.ref.add(5), counter.state);
 * ```
 */
export function testObject<
  State,
  Methods extends object,
  Event,
  Collections = unknown,
  Indexes = unknown,
  Unique = unknown,
  Defaults extends object = object,
>(
  definition: ObjectDefinition<State, Methods, Event, Collections, Indexes, Unique, Defaults>,
  options: NoInfer<TestObjectOptions<State | Unfilled<State, Defaults>, Collections, Unique>> & {
    readonly key?: string;
  } = {},
): ObjectUnderTest<State, Methods, Event, Collections, Indexes & Unique> {
  checkOptions('testObject', options, ['key', ...optionNames]);
  const world = new World(makeObject);
  return world.peerAt(definition, options.key ?? 'test', options).shown as never;
}

function makeObject(world: World, peers: Peers, key: string, options: TestObjectOptions<unknown>): Peer {
  const { codec, refs } = world;
  const definition = peers.code;
  const ref = new TestRef(key);
  const sends: { to: unknown; message: unknown }[] = [];
  const events: unknown[] = [];
  const [address, turns] = [String(++objects), new Turns()];
  let [now, ids, letters] = [0, 0, 0];
  // the time limit goes by the real clock
  const after = (millis: number, run: () => void) =>
    clearTimeout.bind(undefined, setTimeout(run, Math.min(millis, 2 ** 31 - 1)));
  const warn = (_kind: string, message: string): void => process.emitWarning(message);
  const site = {
    codec,
    messageBytesMax: Infinity,
    now: () => now,
    elapsed: () => now,
    after,
    soon: setImmediate,
    warn,
  };
  const type = new ObjectType(site, 'objects').load(definition, options);
  const { version = 0 } = definition;
  const runner: Runner = {
    type,
    get code() {
      return type.versions[0] as Code;
    },
    directory: world,
    gateways: 'gateways',
    refOf: () => ref,
    isStored: () => stored !== undefined,
    itemsOf: () => items,
    load: (_trial, then) => then(),
    warn,
    confirmed: () => Promise.resolve(true),
    addressOf: (to, message) => ({ group: String(world.placeOf(to)), message }),
  };
  const taken = new TakenValues(type.indexFunctions.get(version)?.unique ?? [], options.taken);
  const ctx = { key, shared: emptyShared(), stamp: () => ++ids, remove() {}, send() {} };
  const beginning = beginningOf(type, key, options);
  let { stored } = beginning;
  const items = new ObjectItems(new MemoryRows(ctx.shared), key);
  for (const writes of beginning.rows) commit(codec, stored, [{ kind: 'items', revision: '', writes }], ctx as never);
  const rowsOf = (name: string): unknown[] =>
    new RowCodec(type, key, name).rowsIn({ items: [...items.range(under(encodeKey(name)))], isCut: false });

  const storedAfter = (effects: readonly Effect[] = []): Packed | undefined => {
    const last = effects.findLast((effect) => effect.kind === 'state' || effect.kind === 'remove');
    return last ? (last.kind === 'state' ? last.data : undefined) : stored;
  };
  const party: Party = {
    turns,
    refusalOf: (intents) => peers.refusalOf(key, intents),
    commit(effects) {
      stored = commit(codec, stored, effects, ctx as never);
      for (const effect of effects) {
        if (effect.kind === 'emit') events.push(unpack(codec, effect.event));
        if (effect.kind !== 'send') continue;
        const sent = unpack(codec, effect.message) as Control | undefined;
        const send = { to: refs[Number(effect.group)], message: sent?.$object === 'send' ? sent.call : sent };
        sends.push(send);
        world.post(party, send.to, send.message);
      }
    },
  };
  let latest: Run | undefined;
  const beginOf = (call: Packed, origin: Omit<VisitOrigin, 'kind' | 'keep'>, reader?: ProgressReader): Begin => {
    const onStream = ({ run, values, listeners }: Transcript): void => {
      reader?.take({ run, count: 0 });
      listeners.add(() => reader?.take({ run, count: values.end }, values.at(values.end - 1)));
    };
    return async (earlier, callsOf) => {
      const rows = items.fork();
      const state = storedAfter(earlier);
      for (const effect of earlier) if (effect.kind === 'items' || effect.kind === 'remove') rows.stage(effect);
      const own = new Run(runner, {
        key,
        origin: { ...origin, kind: 'visit', keep: 0 },
        storage: { isStored: () => state !== undefined, itemsOf: () => rows },
        innerCallsOf: callsOf,
        onStream,
      });
      latest = own;
      own.innerCalls();
      await own.begin(state, call, new RunContext(own));
      return taken.judge(own, own.outcome);
    };
  };
  /** `first` commits with the method. */
  const run = async (turn: Turn, method: string, begin: Begin, first: Effect[] = []): Promise<Outcome> => {
    if (definition.atomic?.includes(type.names.present(method))) return transact(party, turn, begin, first);
    const outcome = await begin([], (each) => new DirectCalls(each));
    const refusal = party.refusalOf([{ party, effects: outcome.effects }]);
    if (refusal) return refusal;
    if (!isError(outcome.answer)) party.commit([...first, ...outcome.effects]);
    return outcome;
  };
  const resultOf = ({ answer }: Outcome): unknown => unwrap(codec, answer, type.errors);
  /** The calls that wait for this one, and itself. */
  const chainTo = (method: string, from?: Run): Chain => {
    const callers = from?.isOpen ? chainOf(from.origin) : [];
    const chain = [...callers, [address, `${type.title(key)}.${method}`] as const];
    const cycle = chain.slice(chain.findIndex(([each]) => each === address)).map(([, title]) => title);
    // a test that wires its objects by hand may call back without awaiting that
    if (cycle.length === 1 || !(from?.isAtomic || world.hasNamed)) return chain;
    throw new CallFailed('cycle', `these would wait for each other: ${cycle.join(' > ')}; make one a ctx.send`);
  };
  const timers = () => [...(ctx.shared.timers.get(key) ?? [])].sort(([, a], [, b]) => a.at - b.at || a.id - b.id);
  const advance = async (turn: Turn, millis: number): Promise<void> => {
    checkMillis('the time of advance', millis, 0);
    const end = now + millis;
    for (let [next] = timers(), firings = 0; next && next[1].at <= end; [next] = timers()) {
      const [slot, { at, call, id }] = next;
      firings = at > now ? 1 : firings + 1;
      if (firings > firingsMax) throw new Misused(`timers keep setting timers without a delay, ${firingsMax} so far`);
      now = Math.max(now, at);
      const method = methodOf(codec, call);
      const begin = beginOf(call, { id: `${peers.idPrefix}${key}:${id}`, mode: undefined, chain: chainTo(method) });
      resultOf(await run(turn, method, begin, [endOf('timers', slot, next[1], now)]));
    }
    now = end;
  };
  const call = (name: string, args: readonly unknown[], caller: Caller = {}): Promise<unknown> => {
    const reader = new ProgressReader(type, caller);
    const from = scopeOfCalls()?.run;
    // as in a domain, a method gets no values of its inner calls
    if (from) reader.miss();
    const start = async (): Promise<unknown> => {
      const origin = {
        user: plainUser(type, userFor(caller, from)),
        mode: modeIn(scopes.getStore()),
        chain: chainTo(name, from),
      };
      const packed = pack(codec, [name, ...args]);
      const beginWith = (id: string): Begin => beginOf(packed, { ...origin, id }, from ? undefined : reader);
      if (from?.isOpen && from.inner instanceof Branch) return resultOf(await from.inner.visit(party, beginWith));
      const begin = beginWith(`${peers.idPrefix}${key}:${++ids}`);
      const outcome = await turns.take(from, (turn) => run(turn, name, begin));
      const error = from?.isAtomic && errorIn(codec, outcome.answer);
      if (from && error instanceof CallFailed && error.code === 'ended') throw from.refusal();
      return resultOf(outcome);
    };
    return reader.attachTo(
      from?.isAtomic ? from.give(start(), () => `its call of ${type.title(key)}.${name}`) : start(),
    );
  };
  const letterOf = (message: unknown) => {
    const packed = pack(codec, message);
    const method = methodOf(codec, packed);
    const begin = beginOf(packed, {
      id: `${peers.idPrefix}${key}:send ${++letters}`,
      mode: undefined,
      chain: chainTo(method),
    });
    return async () => resultOf(await turns.take(undefined, (turn) => run(turn, method, begin)));
  };
  const describeRead = (): string => `its read of ${type.title(key)}`;
  const read = async (f: (state: unknown) => unknown): Promise<unknown> => {
    const from = scopeOfCalls()?.run;
    const effects =
      from?.isOpen && from.inner instanceof Branch ? await from.give(from.inner.look(party), describeRead) : [];
    return f(type.stateIn(storedAfter(effects), key));
  };
  const exists = async (): Promise<boolean> => {
    const from = scopeOfCalls()?.run;
    if (!from) return turns.take(undefined, () => Promise.resolve(stored !== undefined));
    if (!from.isOpen || !(from.inner instanceof Branch)) return stored !== undefined;
    const effects = await from.give(from.inner.look(party), describeRead);
    return latest?.isOpen ? latest.copy.leavesObject : storedAfter(effects) !== undefined;
  };
  Reflect.set(ref, existence, exists);
  Reflect.set(ref, readItself, read);
  Reflect.set(ref, callFor, call);
  for (const name of Object.keys(definition.methods)) Reflect.set(ref, name, (...args: unknown[]) => call(name, args));
  const shown: ObjectUnderTest<unknown, object> = {
    ref: ref as ObjectRef<unknown, object>,
    sends,
    events,
    advance: (millis) => turns.take(undefined, (turn) => advance(turn, millis)),
    other(named, at, given) {
      if (given !== undefined) checkOptions('other', given, optionNames);
      return world.peerAt(named as Code, at, given).shown as never;
    },
    provide: (service, double) => void world.services.set(nameOf('the first argument of provide', service), double),
    replace: (named, methods) => world.replace(named as Code, methods),
    deliver: () => world.deliver(),
    get exists() {
      return stored !== undefined;
    },
    get state() {
      return type.stateIn(stored, key);
    },
    get collections() {
      return Object.fromEntries(Object.keys(definition.collections ?? {}).map((name) => [name, rowsOf(name)])) as never;
    },
    get indexes() {
      const all = stored === undefined ? [] : (type.indexFunctions.get(version)?.indexes ?? []);
      const keys = all.map(({ name, by }) => [name, by(type.stateIn(stored, key), { key })]);
      return Object.fromEntries(keys.filter(([, found]) => found !== undefined)) as never;
    },
    get timers() {
      return timers().map(([slot, { at, call }]) => {
        const [method, ...args] = unpack(codec, call) as [string, ...unknown[]];
        const message = [type.names.present(method), ...args];
        return { name: typeof slot === 'string' ? slot : null, dueIn: at - now, message };
      });
    },
  };
  const working = (): Packed | undefined =>
    latest?.copy.leavesObject ? unlessThrown(() => latest?.copy.encode()) : undefined;
  const seen: Peer['seen'] = (effects) =>
    latest?.isOpen && latest.inner instanceof Branch ? working() : storedAfter(effects);
  return { key, type, party, shown, stored: storedAfter, seen, letterOf };
}
