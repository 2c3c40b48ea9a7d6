/** Checks the code and the limits of a type of objects, and converts their states to bytes and back. */
import { type Environment, InvalidOption, NotEncodable } from '../../groups/api/index.js';
import { checkCount, checkFunction, checkMillis, checkOptions, invalid } from '../../groups/errors/checks.js';
import { labelled } from '../../sharding/label.js';
import { checkFormerly, MethodNames } from './method-names.js';
import { pack, type Packed } from '../../storage/codec/packed.js';
import type { Code } from './code.js';
import { checkCollections } from './collection.js';
import { checkDefaults } from './defaults.js';
import { checkErrors, ErrorCodec } from './error-codec.js';
import { lastingLimitsIn } from './lasting.js';
import { CallFailed } from './errors.js';
import { checkIndexes, IndexFunctions, offerOf } from './index-functions.js';
import { upgradeOfferOf } from './readability.js';
import { checkPreviousSchemas } from './previous.js';
import { checkSchema } from './schema.js';
import { States } from './states.js';
import type { ObjectProps } from './types.js';

export type { Code };

/** What a ref has, and what nact, promises and JSON look for in it. */
const reserved = 'name path key type system group codec timeout parent dispatch then toJSON watch'.split(' ');

/** Throws `InvalidOption`. */
export function checkCode(code: Code): void {
  checkOptions('defineObject', code, [
    'state',
    'schema',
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
  checkSchema(code);
  checkDefaults(code.defaults);
  checkFormerly(code);
  checkCollections(code.collections);
  checkErrors(code.errors);
  checkIndexes(code);
  checkCount('version', version, 0);
  if (upgrade !== undefined || previous !== undefined) checkFunction('upgrade', upgrade);
  if (previous === undefined) return;
  checkCode(previous);
  checkPreviousSchemas(code, previous);
  if ((previous.version ?? 0) >= version)
    throw invalid('version', `above that of previous, such as ${(previous.version ?? 0) + 1}`, version);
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
  const { concurrency = 64, journalBytesMax = 64 * 1024 * 1024 } = props;
  const counts = { stateBytesMax, callsMax, inboxMax, attempts, rememberBytesMax, concurrency, journalBytesMax };
  checkMillis('rememberFor', rememberFor);
  checkMillis('timeLimit', timeLimit);
  checkMillis('timeout', timeout);
  for (const [name, count] of Object.entries(counts)) checkCount(name, count);
  return { timeLimit, timeout, rememberFor, ...counts };
}

/** The objects of one name, as this process knows them. */
export class ObjectType {
  /** The definitions, the newest first. */
  versions: readonly Code[] = [];
  /** Their indexes, by version. */
  indexFunctions: ReadonlyMap<number, IndexFunctions> = new Map();
  hasIndexes = false;
  /** What the other holders learn of those, and of `upgrade`. */
  offer = offerOf(this.indexFunctions);
  /** By collection: a census has shown that rows below this version need an `upgrade`. */
  readonly rowVersionsMin = new Map<string, number>();
  names = new MethodNames();
  readonly states: States = new States(this);
  /** Is told of each state or row that this process cannot read. `why` ends with the stack of `upgrade`. */
  onUnreadable: ((key: string, why: string) => void) | undefined;
  /** The same for each stored state that an index cannot take. */
  onUnindexed: ((key: string, why: string) => void) | undefined;
  /** Is told once of each kind of stored value that this code takes, although it seems to have another shape. */
  onMisfit: ((topic: string, why: string) => void) | undefined;
  /** The schemas for which this process has warned of a field that `upgrade` leaves. */
  readonly schemasWithLeftovers = new Set<object>();
  /** How many rows this process has read in search of stored collections that the code lacks. */
  sampledRows = 0;
  /** Tells whether the newest version has taken over from `previous`. Set when a type with `previous` is spawned. */
  hasSwitched: (() => boolean) | undefined;
  limits = limitsIn({});
  shards = 1;
  lasting = lastingLimitsIn({});
  /** The keyed actors below the objects decide that. Objects without any, as in a unit test, are in memory. */
  shardsAreDurable = (): boolean => false;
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

  get isDurable(): boolean {
    return this.shardsAreDurable();
  }

  /** Takes on code and props. Throws `InvalidOption`. */
  load(code: Code, props: ObjectProps): this {
    checkCode(code);
    this.limits = limitsIn(props);
    this.lasting = lastingLimitsIn(props);
    this.shards = props.shards ?? 64;
    const from = (each?: Code): Code[] => (each ? [each, ...from(each.previous)] : []);
    for (const each of from(code)) this.#checkEncodable(each);
    this.versions = from(code);
    this.names = new MethodNames(code);
    const functions: IndexFunctions[] = [];
    for (const each of this.versions) functions.push(new IndexFunctions(this, each, functions.at(-1)));
    this.indexFunctions = new Map(functions.map((each) => [each.code.version ?? 0, each]));
    this.hasIndexes = [...this.indexFunctions.values()].some(({ indexes }) => indexes.length > 0);
    this.offer = new Map([...offerOf(this.indexFunctions), ...upgradeOfferOf(this.versions)]);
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
    const label = labelled(() => this.#label(key));
    return `${this.shownAs}.of(${typeof label === 'string' ? `'${label}'` : label.fault})`;
  }

  /** Throws if a part of a call is too large. */
  checkSize(key: string, what: string, bytes: number, most = this.bytesMax, remedy = 'pass less at a time'): void {
    if (bytes <= most) return;
    throw new CallFailed('too-large', `${what} of ${this.title(key)}: ${bytes} bytes, and ${most} may be; ${remedy}`);
  }

  /** A state or a row's value as the replicas keep it. Throws `NotEncodable`. */
  stored({ version = 0 }: Pick<Code, 'version'>, state: unknown, what = 'state'): Packed {
    try {
      return pack(this.env.codec, [version, state]);
    } catch (error) {
      if (!(error instanceof NotEncodable)) throw error;
      throw new NotEncodable(error.path.replace('message[1]', what), error.why);
    }
  }

  /** A new copy of a state, in the shape that this code knows. Throws `CallFailed`, and what `state()` throws. */
  stateIn(stored: Packed | undefined, key: string, code = this.versions[0] as Code): unknown {
    const { states } = this;
    return (stored === undefined ? states.readNew(code, states.first(code, key)) : states.read(code, key, stored))
      .value;
  }
}
