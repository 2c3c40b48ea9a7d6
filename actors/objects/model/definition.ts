/** Checks the code and the limits of a type of objects, and converts their states to bytes and back. */
import { type Environment, InvalidOption, NotEncodable } from '../../api/index.js';
import { checkChoice, checkCount, checkFunction, checkMillis, checkOptions, invalid } from '../../common/checks.js';
import type { Inferred } from '../../common/inferring.js';
import { checkFormerly, MethodNames } from '../../common/method-names.js';
import { pack, type Packed, unpack } from '../../common/packing.js';
import { framesOf, thrownOf } from '../../common/thrown.js';
import { checkCollections } from './collection.js';
import { checkDefaults, withDefaults } from './defaults.js';
import { checkErrors, ErrorCodec } from './error-codec.js';
import { CallFailed } from './errors.js';
import { checkIndexes, IndexFunctions, offerOf } from './index-functions.js';
import type { IndexDefinition } from './index-types.js';
import type { EarlyThis, Fitting, LateThis, Method } from './inference.js';
import type { ObjectContext, ObjectDefinition, ObjectProps, WithDefaults } from './types.js';
import { isFailedUpgrade, tryUpgrade, type Upgrade } from './upgrading.js';

/** A definition without its user's types. */
export type Code = ObjectDefinition<unknown, object, unknown>;

/**
 * Admits a copy of a definition whose type does not tell its indexes. Unlike `unknown`, it leaves functions their context.
 *
 * @inline
 */
type Unknown<Indexes> = unknown extends Indexes ? NonNullable<unknown> | null | undefined : never;

/** What a ref has, and what nact, promises and JSON look for in it. */
const reserved = 'name path key type system group codec timeout parent dispatch then toJSON watch'.split(' ');

/** The methods of all definitions in this process, spawned or not. */
const methodNames = new Set<string>();

/** True if `defineObject` has seen a method with this name. */
export function isMethodName(name: string): boolean {
  return methodNames.has(name);
}

/**
 * Defines a type of objects. Their methods run in one process, so they may await anything and read any clock. Throws
 * `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * ```
 */
export function defineObject<
  State,
  Methods extends object,
  Event = never,
  Collections = unknown,
  Indexes = unknown,
  Unique = unknown,
  Names extends PropertyKey = never,
  const Atomic extends string = string,
  Defaults = unknown,
>(
  definition: ObjectDefinition<
    State,
    Methods &
      LateThis<Methods> &
      Inferred<Record<Names, unknown>> &
      Record<string, Method<ObjectContext<WithDefaults<State, NoInfer<Defaults>>, Event, NoInfer<Collections>>>>,
    Event,
    Collections,
    (Indexes & Record<string, IndexDefinition<NoInfer<WithDefaults<State, Defaults>>>>) | Unknown<Indexes>,
    (Unique & Record<string, IndexDefinition<NoInfer<WithDefaults<State, Defaults>>>>) | Unknown<Unique>
  > &
    EarlyThis<Names> & {
      // a copy of a definition has lost its names
      readonly atomic?: readonly (string extends Atomic ? Atomic : NoInfer<Names>)[] | undefined;
      readonly defaults?: Defaults & NoInfer<Fitting<Defaults, State>>;
    },
): ObjectDefinition<WithDefaults<State, Defaults>, Methods, Event, Collections, Indexes, Unique, Defaults & object> {
  checkCode(definition);
  for (const name of Object.keys(definition.methods)) methodNames.add(name);
  return definition as never;
}

function checkCode(code: Code): void {
  checkOptions('defineObject', code, [
    'state',
    'methods',
    'emits',
    'errors',
    'version',
    'upgrade',
    'previous',
    'defaults',
    'formerly',
    'collections',
    'indexes',
    'unique',
    'atomic',
  ]);
  const { state, methods, version = 0, upgrade, previous } = code;
  checkFunction('state', state);
  if (typeof methods !== 'object' || Object.keys(methods ?? {}).length === 0)
    throw invalid('methods', 'a plain object with at least one function', methods);
  for (const [name, method] of Object.entries(methods)) {
    checkFunction(`the method '${name}'`, method);
    if (reserved.includes(name) || name in Object.prototype)
      throw new InvalidOption(`an object's ref needs the name '${name}' itself: give the method another`);
  }
  checkAtomic(code);
  checkDefaults(code.defaults);
  checkFormerly(code);
  checkCollections(code.collections);
  checkErrors(code.errors);
  checkIndexes(code);
  checkCount('version', version, 0);
  if (upgrade !== undefined || previous !== undefined) checkFunction('upgrade', upgrade);
  if (previous === undefined) return;
  checkCode(previous);
  if ((previous.version ?? 0) >= version) throw invalid('version', 'above that of previous', version);
  checkFirstNames(code, previous);
}

/** Journals and receipts know a call by its method's first name, so a later definition must keep that one in front. */
function checkFirstNames(code: Code, previous: Code): void {
  const names = new MethodNames(code);
  const earlier = new MethodNames(previous);
  for (const name of Object.keys(previous.formerly ?? {})) {
    const first = earlier.stored(name);
    const present = names.present(name);
    // a method that gets its first name back cannot list that as a former one
    if (present === name ? !Object.hasOwn(code.methods, name) : present === first) continue;
    if (names.stored(name) !== first)
      throw new InvalidOption(
        `calls of '${name}' are stored as '${first}': list all former names of '${present}' in formerly, the oldest first`,
      );
  }
}

function checkAtomic({ atomic = [], methods }: Code): void {
  if (!Array.isArray(atomic)) throw invalid('atomic', "a list of methods' names, such as ['transfer']", atomic);
  const names: unknown[] = Object.keys(methods);
  for (const name of atomic)
    if (!names.includes(name)) throw invalid('a name in atomic', `one of ${names.join(', ')}`, name);
}

/** The limits in these props, with their defaults. */
export function limitsIn(props: ObjectProps) {
  const { timeLimit = 10_000, timeout = timeLimit + 20_000 } = props;
  const { stateBytesMax = 2 * 1024 * 1024, callsMax = 10_000, inboxMax = 10_000, attempts = 16 } = props;
  const { rememberFor = 300_000, rememberBytesMax = 256 * 1024 * 1024 } = props;
  const { retries = 'lenient', concurrency = 64, journalBytesMax = 64 * 1024 * 1024 } = props;
  const counts = { stateBytesMax, callsMax, inboxMax, attempts, rememberBytesMax, concurrency, journalBytesMax };
  checkChoice('retries', retries, ['lenient', 'strict']);
  checkMillis('rememberFor', rememberFor);
  checkMillis('timeLimit', timeLimit);
  checkMillis('timeout', timeout);
  for (const [name, count] of Object.entries(counts)) checkCount(name, count);
  return { timeLimit, timeout, rememberFor, retries, ...counts };
}

/** The objects of one name, as this process knows them. */
export class ObjectType {
  /** The definitions, the newest first. */
  versions: readonly Code[] = [];
  /** Their indexes, by version. */
  indexFunctions: ReadonlyMap<number, IndexFunctions> = new Map();
  /** What the other holders learn of those. */
  offer = offerOf(this.indexFunctions);
  names = new MethodNames();
  /** Is told of each state or row that this process fails to upgrade. `why` ends with the stack of `upgrade`. */
  onFailedUpgrade: ((key: string, why: string) => void) | undefined;
  limits = limitsIn({});
  shards = 1;
  isDurable = false;
  hasCollections = false;
  errors: ErrorCodec;
  /** The most that one call may take or commit. A few of that size fit into a message, and each into a send. */
  readonly bytesMax: number;
  #label: (key: string) => string = String;

  constructor(
    readonly env: Pick<Environment, 'codec' | 'messageBytesMax' | 'now' | 'elapsed' | 'after' | 'soon' | 'warn'>,
    /** The stored name, and the one that the program uses. */
    readonly name: string,
    private readonly shownAs = name,
  ) {
    this.bytesMax = Math.min(Math.floor(env.messageBytesMax / 4), 4_000_000);
    this.errors = new ErrorCodec(env, name);
  }

  /** Takes on code and props. Throws `InvalidOption`. */
  load(code: Code, props: ObjectProps): this {
    checkCode(code);
    this.limits = limitsIn(props);
    this.shards = props.shards ?? 64;
    const from = (each?: Code): Code[] => (each ? [each, ...from(each.previous)] : []);
    for (const each of from(code)) this.#checkEncodable(each);
    this.versions = from(code);
    this.names = new MethodNames(code);
    this.indexFunctions = new Map(this.versions.map((each) => [each.version ?? 0, new IndexFunctions(this, each)]));
    this.offer = offerOf(this.indexFunctions);
    this.isDurable = Boolean(props.durable);
    this.hasCollections = this.versions.some(({ collections }) => collections !== undefined);
    this.errors = new ErrorCodec(
      this.env,
      this.name,
      this.versions.flatMap(({ errors }) => (errors ? [errors] : [])).reverse(),
    );
    this.#label = props.label ?? String;
    return this;
  }

  #checkEncodable(code: Code): void {
    const owners = [code, ...Object.values((code.collections ?? {}) as Record<string, Pick<Code, 'defaults'>>)];
    for (const { defaults } of owners) if (defaults) this.stored(code, defaults, 'defaults');
  }

  /** An object as logs and errors show it. */
  title(key: string): string {
    try {
      // the cut may halve a surrogate pair, which no message can hold
      return `${this.shownAs}.of('${Buffer.from(this.#label(key).slice(0, 80)).toString()}')`;
    } catch {
      return `${this.shownAs}.of(label has thrown)`;
    }
  }

  /** Throws if a part of a call is too large. */
  checkSize(key: string, what: string, bytes: number, most = this.bytesMax, remedy = 'pass less at a time'): void {
    if (bytes <= most) return;
    throw new CallFailed('too-large', `${what} of ${this.title(key)}: ${bytes} bytes, and ${most} may be; ${remedy}`);
  }

  /** A state or a row's value as the replicas keep it. Throws `NotEncodable`. */
  stored({ version = 0 }: Code, state: unknown, what = 'state'): Packed {
    try {
      return pack(this.env.codec, [version, state]);
    } catch (error) {
      if (!(error instanceof NotEncodable)) throw error;
      throw new NotEncodable(error.path.replace('message[1]', what), error.why);
    }
  }

  /** A new copy of a state, in the shape that this code knows. */
  stateIn(stored: Packed | undefined, key: string, code = this.versions[0] as Code): unknown {
    // the results of the user's functions may share parts with a module's values
    stored ??= this.stored(code, code.state({ key }));
    const [version, state] = unpack(this.env.codec, stored) as [number, unknown];
    const own = code.version ?? 0;
    if (version === own) return withDefaults(this.env.codec, state, code.defaults);
    const run = (): unknown => code.upgrade?.(state as never, { key, version });
    return this.stateIn(
      this.upgraded(key, code, { title: this.title(key), what: 'state', from: version, run }),
      key,
      code,
    );
  }

  /** A state or a row of an object, as this code would store it. Throws `CallFailed`. */
  upgraded(key: string, code: Code, upgrade: Omit<Upgrade, 'to'>): Packed {
    const result = tryUpgrade({ ...upgrade, to: code.version ?? 0 }, (value) => this.stored(code, value, upgrade.what));
    if (!isFailedUpgrade(result)) return result;
    this.onFailedUpgrade?.(key, result.message + ('cause' in result ? framesOf(thrownOf(result.cause)) : ''));
    throw result;
  }
}
