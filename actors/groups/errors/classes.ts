/**
 * Maps classes of errors to names and back, so that an error keeps its class when it is sent to another process.
 *
 * Invariant: only a list decides an error's class, never what this process has thrown or loaded. So a call gives the
 * same class wherever its method runs.
 */
import { ExposedError } from '../../../transport/encryption/exposure.js';
import { TransportError } from '../../../transport/errors.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { ErrorData, Reviver } from '../../storage/codec/thrown.js';
import {
  AskFailed,
  AskTimedOut,
  BacklogFull,
  CannotForce,
  DomainRefused,
  DuplicateMember,
  EffectRefused,
  FlushFailed,
  GroupFull,
  GroupRefused,
  GroupWedged,
  InvalidOption,
  MessageTooLarge,
  MulticastFailed,
  NotAMember,
  NotDecodable,
  NotEncodable,
  NotInDomain,
  NotLocal,
  OrderTooWeak,
  RequestRefused,
  ShardLost,
  SystemNameTaken,
  TransferInterrupted,
  Unreachable,
  WouldDeadlock,
} from './errors.js';
import { JobFailed, ToolFull, WaitTimedOut } from './tools.js';

/** A class of errors. Its constructor is never called, and may be private. */
export type ErrorClass = { readonly prototype: Error; readonly name: string };

/** Classes by their names. */
export type ErrorList = Readonly<Record<string, ErrorClass>>;

const builtIn = { AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError };

const ofLibrary = {
  AskFailed,
  AskTimedOut,
  BacklogFull,
  CannotForce,
  DiskFailed,
  DomainRefused,
  DuplicateMember,
  EffectRefused,
  ExposedError,
  FlushFailed,
  GroupFull,
  GroupRefused,
  GroupWedged,
  InvalidOption,
  JobFailed,
  MessageTooLarge,
  MulticastFailed,
  NotAMember,
  NotDecodable,
  NotEncodable,
  NotInDomain,
  NotLocal,
  OrderTooWeak,
  RequestRefused,
  ShardLost,
  SystemNameTaken,
  ToolFull,
  TransferInterrupted,
  TransportError,
  Unreachable,
  WaitTimedOut,
  WouldDeadlock,
};

/** A registry of classes: those of JavaScript, those of the library, and those in the given lists. */
export class ErrorClasses implements Reviver {
  readonly #prototypes = new Map<string, object>();
  readonly #names = new Map<unknown, readonly string[]>();

  /** If several lists have one name, errors arrive with the class in the last. */
  constructor(...lists: readonly ErrorList[]) {
    const all: ErrorList[] = [builtIn, { DOMException }, ofLibrary, ...lists];
    for (const [name, { prototype }] of all.flatMap((list) => Object.entries(list))) {
      this.#prototypes.set(name, prototype);
      this.#names.set(prototype, [...new Set([name, ...(this.#names.get(prototype) ?? [])])]);
    }
  }

  /** The prototype of the class with this name. */
  prototypeOf(name: string): object | undefined {
    return this.#prototypes.get(name);
  }

  /** True if the class with this prototype is among them. */
  has(prototype: unknown): boolean {
    return this.#names.has(prototype);
  }

  /** The names of an error's class and of those that it extends, the nearest first. */
  namesOf(error: Error): string[] {
    const names = prototypesOf(error).flatMap((each) => this.#names.get(each) ?? []);
    // under Jest, the errors of Node.js have the classes of another realm
    return names.length === 0 && Object.hasOwn(builtIn, error.name) ? [error.name] : names;
  }

  blankOf({ name, message, $classes = [name] }: ErrorData): Error {
    const prototype = $classes.map((each) => this.prototypeOf(each)).find(Boolean) ?? Error.prototype;
    const blank = $classes.includes('DOMException') ? new DOMException(message, name) : new Error(message);
    return Object.setPrototypeOf(blank, prototype) as Error;
  }
}

/** True for the prototype of one of JavaScript's subclasses of `Error`. */
export function isBuiltIn(prototype: unknown): boolean {
  return [...Object.values(builtIn), DOMException].some((each) => each.prototype === prototype);
}

/** The prototype chain of a value, the nearest first. */
export function prototypesOf(value: object): object[] {
  const prototype = Reflect.getPrototypeOf(value);
  return prototype ? [prototype, ...prototypesOf(prototype)] : [];
}
