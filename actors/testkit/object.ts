/** `testObject`: one object without a domain. Its methods run and commit by the code that real objects use. */
import { defaultCodec } from '../codec/codec.js';
import { checkMillis, checkOptions } from '../common/checks.js';
import { pack, type Packed, unpack } from '../common/packing.js';
import { anyRefs } from '../messages/references.js';
import { unwrap } from '../objects/answer.js';
import { callFor } from '../objects/call-as.js';
import { plainUser } from '../objects/calls/plain-user.js';
import { scopeOfCalls } from '../objects/calls/stub.js';
import { encodeKey } from '../objects/collections/keys.js';
import { under } from '../objects/collections/layout.js';
import { ObjectItems } from '../objects/collections/object-items.js';
import { RowCodec } from '../objects/collections/row-codec.js';
import type { RowOf } from '../objects/collections/types.js';
import { Kind } from '../objects/definition.js';
import { NumberedCalls } from '../objects/former/numbered-calls.js';
import { ProgressReader } from '../objects/progress/reader.js';
import type { Transcript } from '../objects/progress/transcript.js';
import { commit } from '../objects/replica/apply.js';
import { endOf } from '../objects/replica/mailboxes.js';
import { type Control, type Effect, emptyShared } from '../objects/replica/records.js';
import { MemoryRows } from '../objects/rows/memory.js';
import { RunContext } from '../objects/run/context.js';
import { Run, type Runner, scopes } from '../objects/run/run.js';
import type { Caller, ObjectDefinition, ObjectProps, ObjectRef, User } from '../objects/types.js';
import { Misused } from './errors.js';

/** So many timers at one instant count as an endless loop. */
const firingsMax = 20_000;

/**
 * An object under test, and what it has committed. A `message` for an object is `[method, ...args]`.
 *
 * @example
 * ```ts
 * const isIdle = ({ timers, sends }: TestObject<unknown, object>) => timers.length + sends.length === 0;
 * ```
 */
export interface TestObject<State, Methods, Event = unknown, Collections = unknown> {
  /** Has the methods. Other objects under test can call it, and send to it. */
  readonly ref: ObjectRef<State, Methods, Event, Collections>;
  /** A copy of the state. */
  readonly state: State;
  /** A copy of the rows of each collection, in their order. */
  readonly collections: { readonly [Name in keyof Collections]: RowOf<Collections[Name]>[] };
  /** All sends so far. None is delivered. */
  readonly sends: readonly { readonly to: unknown; readonly message: unknown }[];
  readonly events: readonly Event[];
  /** The pending timers, the next first. `dueIn` is in milliseconds. */
  readonly timers: readonly { readonly name: string | null; readonly dueIn: number; readonly message: unknown }[];
  /** Runs the timers of so many milliseconds. If one throws, it stays, and this rejects. */
  advance(millis: number): Promise<void>;
}

class TestRef {
  constructor(readonly key: string) {}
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
export function testObject<State, Methods extends object, Event, Collections = unknown>(
  definition: ObjectDefinition<State, Methods, Event, Collections>,
  options: {
    readonly key?: string;
    readonly initialState?: NoInfer<State>;
    readonly initialRows?: NoInfer<{
      readonly [Name in keyof Collections]?: Iterable<Readonly<RowOf<Collections[Name]>>>;
    }>;
  } & Pick<ObjectProps, 'timeLimit' | 'stateBytesMax'> = {},
): TestObject<State, Methods, Event, Collections> {
  checkOptions('testObject', options, ['key', 'initialState', 'timeLimit', 'stateBytesMax', 'initialRows']);
  const { key = 'test' } = options;
  const ref = new TestRef(key);
  const refs: unknown[] = [];
  const sends: { to: unknown; message: unknown }[] = [];
  const events: Event[] = [];
  let [now, ids, queue] = [0, 0, Promise.resolve<unknown>(undefined)];
  // a ref or a target is stored as its place in `refs`
  const placeOf = (each: unknown): number => (refs.includes(each) ? refs.indexOf(each) : refs.push(each) - 1);
  const isRef = (value: object): boolean => value instanceof TestRef || anyRefs.isRef(value);
  const codec = defaultCodec({ isRef, pack: placeOf, unpack: (place) => refs[place as number] });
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
  const kind = new Kind(site, 'objects').load(definition, options);
  const runner: Runner = {
    kind,
    version: definition.version ?? 0,
    runs: new Set(),
    refOf: () => ref,
    hasSwitched: () => true,
    isStored: () => stored !== undefined,
    itemsOf: () => items,
    load: (_trial, then) => then(),
    warn,
    confirmed: () => Promise.resolve(true),
    addressOf: (to, message) => ({ group: String(placeOf(to)), message }),
  };
  const ctx = { key, shared: emptyShared(), stamp: () => ++ids, remove() {}, send() {} };
  let stored = 'initialState' in options ? kind.stored(definition, options.initialState) : undefined;
  const items = new ObjectItems(new MemoryRows(ctx.shared), key);
  for (const [name, rows = []] of Object.entries<Iterable<readonly unknown[]> | undefined>(options.initialRows ?? {})) {
    const rowCodec = new RowCodec(kind, key, name);
    const writes = Array.from(
      rows,
      ([each, value]) => [rowCodec.storedKey(each), rowCodec.storedValue(value)] as const,
    );
    stored ??= kind.stored(definition, definition.state({ key }));
    commit(codec, stored, [{ kind: 'items', revision: '', writes }], ctx as never);
  }
  const rowsOf = (name: string): unknown[] =>
    new RowCodec(kind, key, name).rowsIn({ items: [...items.range(under(encodeKey(name)))], isCut: false });

  const run = async (
    call: Packed,
    id: number,
    first: Effect[],
    user?: User,
    reader?: ProgressReader,
  ): Promise<unknown> => {
    // as in a domain, the action of a step may only read
    const mode = scopes.getStore()?.step?.phase === 'open' ? 'stray' : undefined;
    const onStream = ({ run, values, listeners }: Transcript): void => {
      reader?.take({ run, count: 0 });
      listeners.add(() => reader?.take({ run, count: values.end }, values.at(values.end - 1)));
    };
    // nothing interrupts or retries a method here, so it needs no journal
    const own = new Run(
      runner,
      key,
      { id: `${key}:${id}`, keep: 0, user, mode },
      (each) => new NumberedCalls(each),
      onStream,
    );
    const { answer, effects } = await own.begin(stored, call, new RunContext(own));
    const result = unwrap(codec, answer);
    stored = commit(codec, stored, [...first, ...effects], ctx as never);
    for (const effect of effects) {
      if (effect.kind === 'emit') events.push(unpack(codec, effect.event) as Event);
      if (effect.kind !== 'send') continue;
      const sent = unpack(codec, effect.message) as Control | undefined;
      sends.push({ to: refs[Number(effect.group)], message: sent?.$object === 'send' ? sent.call : sent });
    }
    return result;
  };
  const inTurn = <T>(task: () => Promise<T>): Promise<T> => (queue = queue.then(task, task));
  const timers = () => [...(ctx.shared.timers.get(key) ?? [])].sort(([, a], [, b]) => a.at - b.at || a.id - b.id);
  const advance = async (millis: number): Promise<void> => {
    checkMillis('the time of advance', millis, 0);
    const end = now + millis;
    for (let [next] = timers(), firings = 0; next && next[1].at <= end; [next] = timers()) {
      const [slot, { at, call, id }] = next;
      firings = at > now ? 1 : firings + 1;
      if (firings > firingsMax) throw new Misused(`timers keep setting timers without a delay, ${firingsMax} so far`);
      now = Math.max(now, at);
      await run(call, id, [endOf('timers', slot, next[1], now)]);
    }
    now = end;
  };
  const call = (name: string, args: readonly unknown[], caller: Caller = {}): Promise<unknown> => {
    const reader = new ProgressReader(kind, name, caller);
    // as in a domain, a method gets no values of its inner calls
    const isInner = scopeOfCalls() !== undefined;
    if (isInner) reader.miss();
    const begin = async (): Promise<unknown> => {
      const user = plainUser(kind, caller.user);
      return inTurn(run.bind(undefined, pack(codec, [name, ...args]), ++ids, [], user, isInner ? undefined : reader));
    };
    return reader.attachTo(begin());
  };
  Reflect.set(ref, callFor, call);
  for (const name of Object.keys(definition.methods)) Reflect.set(ref, name, (...args: unknown[]) => call(name, args));
  return {
    ref: ref as ObjectRef<State, Methods, Event, Collections>,
    sends,
    events,
    advance: (millis) => inTurn(() => advance(millis)),
    get state() {
      return kind.stateIn(stored, key) as State;
    },
    get collections() {
      return Object.fromEntries(Object.keys(definition.collections ?? {}).map((name) => [name, rowsOf(name)])) as never;
    },
    get timers() {
      return timers().map(([slot, { at, call }]) => {
        return { name: typeof slot === 'string' ? slot : null, dueIn: at - now, message: unpack(codec, call) };
      });
    },
  };
}
