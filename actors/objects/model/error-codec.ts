/** Lets an error travel with its class and its fields. It only adds to the short form. */
import { type Environment, InvalidOption } from '../../groups/api/index.js';
import { checkName, invalid } from '../../groups/errors/checks.js';
import { ErrorClasses, type ErrorList, isBuiltIn, prototypesOf } from '../../groups/errors/classes.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import {
  type ErrorData,
  type Extras,
  fieldKeysOf,
  type Reviver,
  summaryOf,
  type Thrown,
  thrownFor,
} from '../../storage/codec/thrown.js';
import { upgradeErrors } from './upgrade-errors.js';
import { CallFailed, ownClasses, ownErrors } from './errors.js';

/** What the fields of an error and of its causes may take beyond the short form. */
const fieldBytesMax = 64 * 1024;
/** What a field takes beside its name and its value. */
const framingBytes = 10;
/** A program may make classes without end. */
const hintsMax = 100;

/** A mark on errors that have come from a call or a step. Their fields have been let out already. */
const copies = new WeakSet<Error>();

/** Checks the option `errors` of a definition. */
export function checkErrors(errors: unknown = {}): void {
  if (typeof errors !== 'object' || errors === null || Symbol.iterator in errors)
    throw invalid('errors', 'an object such as { OutOfStock }, whose keys no minifier changes', errors);
  for (const [name, each] of Object.entries(errors as ErrorList)) {
    checkName('a name in errors', name);
    if (!(each?.prototype instanceof Error)) throw invalid(`errors.${name}`, 'a class that extends Error', each);
    if (name === 'Error' || (ownClasses.prototypeOf(name) ?? each.prototype) !== each.prototype)
      throw new InvalidOption(`JavaScript or the library has a class ${name}: write errors: { My${name}: ${name} }`);
  }
}

/** The errors of one type of objects. */
export class ErrorCodec implements Reviver {
  readonly classes: ErrorClasses;
  readonly #hints = new Set<string>();

  /** The list of the newest version comes last. */
  constructor(
    private readonly env: Pick<Environment, 'codec' | 'messageBytesMax' | 'warn'>,
    private readonly name: string,
    lists: readonly ErrorList[] = [],
  ) {
    this.classes = lists.length > 0 ? new ErrorClasses(ownErrors, ...lists) : ownClasses;
  }

  /** Never throws. */
  thrownOf(error: unknown): Thrown {
    const room = { bytes: Math.min(fieldBytesMax, this.env.messageBytesMax / 8) };
    return thrownFor(this.env.codec, error, (each, short) => {
      if (each === error) this.#checkListed(each);
      return {
        ...this.#classesOf(each, short),
        ...(this.#keepsFields(each) && this.#wholeFieldsOf(each, short, room)),
        ...(upgradeErrors.has(each) && { $ofUpgrade: upgradeErrors.get(each) === true }),
      };
    });
  }

  blankOf(data: ErrorData): Error {
    const copy = this.classes.blankOf(data);
    copies.add(copy);
    if (data.$ofUpgrade !== undefined) upgradeErrors.set(copy, data.$ofUpgrade);
    return copy;
  }

  fieldsOf({ $fields = [] }: ErrorData): [string, unknown][] {
    return $fields.map(([key, data]) => [key, unpack(this.env.codec, data as Packed)]);
  }

  /** Nothing if the error's `name` says as much. */
  #classesOf(error: Error, { name }: ErrorData): Extras {
    const names = this.classes.namesOf(error);
    const isImplied = this.classes.prototypeOf(name) ? names.length === 1 && names[0] === name : names.length === 0;
    return isImplied ? {} : { $classes: names };
  }

  /** False for JavaScript's classes and unlisted ones. HTTP and database clients put requests there, with credentials. */
  #keepsFields(error: Error): boolean {
    const prototype = Reflect.getPrototypeOf(error);
    if (this.classes.has(prototype) && !isBuiltIn(prototype)) return true;
    return copies.has(error) || this.#listedPrototypesOf(error).length > 0;
  }

  /** Those that the short form lacks, or has cut. A large one displaces no smaller one. */
  #wholeFieldsOf(error: Error, short: ErrorData, room: { bytes: number }): Extras {
    const packed = this.#keysOf(error).flatMap((key) => {
      try {
        const value: unknown = Reflect.get(error, key);
        if (value === undefined || typeof value === 'function' || Object.is(value, short[key])) return [];
        if (key === 'message' && typeof value !== 'string') return [];
        if (key === 'cause' && value instanceof Error) return [];
        const data = pack(this.env.codec, value);
        const bytes = typeof data === 'string' ? Buffer.byteLength(data) : sizeOf(data);
        return { key, data, bytes: bytes + Buffer.byteLength(key) + framingBytes };
      } catch (why) {
        // the short form has the errors in these
        if (key !== 'cause' && key !== 'errors') this.#noteLoss(error, key, summaryOf(why));
        return [];
      }
    });
    const $fields: [string, Packed][] = [];
    for (const { key, data, bytes } of packed.sort((one, other) => one.bytes - other.bytes)) {
      if (bytes > room.bytes) {
        this.#noteLoss(error, key, `it takes ${bytes} bytes, and ${room.bytes} are left; put less into the error`);
        continue;
      }
      room.bytes -= bytes;
      $fields.push([Buffer.from(key).toString(), data]);
    }
    return $fields.length > 0 ? { $fields } : {};
  }

  /** A copy has no private fields, so it gets the values of its class's getters. */
  #keysOf(error: Error): string[] {
    const getters = this.#listedPrototypesOf(error).flatMap((prototype) =>
      Object.entries(Object.getOwnPropertyDescriptors(prototype)).flatMap(([key, field]) => (field.get ? key : [])),
    );
    const apart = error instanceof CallFailed ? ['name', 'stack', 'tookEffect'] : ['name', 'stack'];
    const keys = new Set(['message', 'cause', ...fieldKeysOf(error), ...getters]);
    return [...keys].filter((key) => !apart.includes(key) && !(key in Object.prototype));
  }

  /** Those that a copy will have, and that are the program's. */
  #listedPrototypesOf(error: Error): object[] {
    const all = prototypesOf(error).filter((each) => each instanceof Error && !ownClasses.has(each));
    const first = all.findIndex((each) => this.classes.has(each));
    return first < 0 ? [] : all.slice(first);
  }

  #checkListed(error: Error): void {
    const prototype = Reflect.getPrototypeOf(error);
    if (!(prototype instanceof Error) || this.classes.has(prototype)) return;
    // nobody can list the classes of Node.js
    const code: unknown = Reflect.get(error, 'code');
    if (typeof code === 'string' && /^ERR_|^ABORT_ERR$/.test(code)) return;
    const name = classNameOf(error);
    const remedy = `add errors: { ${name} } to the definition of '${this.name}'`;
    this.#hint(
      name,
      `an error of the class ${name} loses that class, so instanceof is false where it is caught: ${remedy}`,
    );
  }

  #noteLoss(error: Error, key: string, why: string): void {
    if (this.#listedPrototypesOf(error).length === 0) return;
    const field = `${classNameOf(error)}.${key.slice(0, 80)}`;
    this.#hint(field, `the callers of '${this.name}' do not get the whole field ${field}: ${why}`);
  }

  #hint(topic: string, text: string): void {
    if (this.#hints.has(topic) || this.#hints.size >= hintsMax) return;
    this.#hints.add(topic);
    this.env.warn(`errors ${this.name} ${topic}`, text);
  }
}

function classNameOf(error: Error): string {
  return String(Reflect.getPrototypeOf(error)?.constructor.name || error.name).slice(0, 80);
}
