/** Makes, reads and checks the states of one type of objects. */
import { type Packed, unpack } from '../../storage/codec/packed.js';
import { unawaited } from '../../groups/host/runtime/unawaited.js';
import type { Code } from './code.js';
import { withDefaults } from './defaults.js';
import { isPlain, partAt, type Path, spell } from './fields.js';
import { conform, type Conforming, type Replaced, Violation } from './schema.js';
import { admitValue, type Owner, readValue, type Shape } from './shapes.js';

/** Each read of a state without a schema looks for at most so many fields of a new one. */
const fieldsMax = 32;

/** The states of one type in one process. */
export class States {
  /** For code without a schema: the fields of a new state. Empty once a warning has named one. */
  readonly #expected = new WeakMap<Code, readonly Path[]>();

  constructor(private readonly type: Owner & { readonly versions: readonly Code[] }) {}

  /** The bytes of a new object's state. As bytes it shares no part with a module's values. Throws what `state()` throws. */
  first(code: Code, key: string): Packed {
    return this.type.stored(code, unawaited(code.state({ key })), 'state');
  }

  /** A copy of such a state. Its schema may refuse it, as a title that is still empty: only what is stored has to fit. */
  readNew(code: Code, data: Packed): Conforming {
    const result = this.#conformNew(code, data);
    return result.refusal ? { value: result.value, unknown: [] } : result;
  }

  /** A copy of a stored state. Throws `CallFailed`. */
  read(code: Code, key: string, data: Packed): Conforming {
    const result = readValue(this.type, this.#shapeOf(code, key), data);
    if (!code.schema) this.#warnOfLacking(code, key, result.value);
    return result;
  }

  /** A state that is to be stored, with its defaults. `first` is given for a new object. Throws `InvalidOption`. */
  admit(code: Code, key: string, state: unknown, replaced?: Replaced, first?: Packed): unknown {
    const hint = (): string => {
      if (code !== this.type.versions[0])
        return '. That is the schema of previous, which runs until the switch: give previous its own form of this method';
      const refusal = first === undefined ? undefined : this.#conformNew(code, first).refusal;
      return refusal ? `. It has filled no defaults into the new state, where ${refusal.describe('state')}` : '';
    };
    return admitValue(this.type, this.#shapeOf(code, key), state, replaced, hint);
  }

  #conformNew({ schema, defaults }: Code, data: Packed): Conforming & { readonly refusal?: Violation } {
    const { codec } = this.type.env;
    const value = withDefaults(codec, (unpack(codec, data) as [number, unknown])[1], defaults);
    const result = schema ? conform(codec, schema, value) : { value, unknown: [] };
    return result instanceof Violation ? { value, unknown: [], refusal: result } : result;
  }

  #shapeOf(code: Code, key: string): Shape {
    const { version = 0, schema, defaults, previous } = code;
    const former = previous && { version: previous.version ?? 0, schema: (previous as Code).schema };
    const upgrade: Shape['upgrade'] = (state, from) => code.upgrade?.(state as never, { key, version: from });
    return { key, what: 'state', version, schema, defaults, upgrade, former, title: () => this.type.title(key) };
  }

  #warnOfLacking(code: Code, key: string, state: unknown): void {
    if (!isPlain(state)) return;
    const expected = this.#expected.get(code) ?? this.#learnFields(code, key);
    if (!expected.some((path) => lacks(state, path))) return;
    // another key may begin with other fields
    const lacking = this.#learnFields(code, key).filter((path) => lacks(state, path));
    if (lacking.length === 0) return;
    this.#expected.set(code, []);
    const names = lacking.map((path) => spell(path).replace(/^\./, '')).join(', ');
    const remedy = 'state() makes only new objects, so give a new field a default in a schema, or in defaults';
    this.type.onMisfit?.('new field', `${this.type.title(key)} is stored without ${names}: ${remedy}`);
  }

  #learnFields(code: Code, key: string): readonly Path[] {
    let paths: Path[] = [];
    try {
      paths = fieldsIn(unawaited(code.state({ key }))).slice(0, fieldsMax);
    } catch {
      // it may refuse to make an object that exists already
    }
    this.#expected.set(code, paths);
    return paths;
  }
}

/** The fields of a plain object, and then theirs. */
function fieldsIn(value: unknown): Path[] {
  if (!isPlain(value)) return [];
  const names = Object.keys(value).filter((name) => value[name] !== undefined);
  const below = names.flatMap((name) => fieldsIn(value[name]).map((path) => [name, ...path]));
  return [...names.map((name) => [name]), ...below];
}

function lacks(state: Record<string, unknown>, path: Path): boolean {
  if (path.length === 1) return !((path[0] as string) in state);
  const owner = partAt(state, path.slice(0, -1));
  return isPlain(owner) && !((path.at(-1) as string) in owner);
}
