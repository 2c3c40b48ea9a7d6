/**
 * Types for the internals of nact 7.6 that the library uses: the `ActorSystem` that nact passes to a plugin, and the `Actor` objects that
 * its `find` returns. No other file depends on the shape of nact's objects.
 *
 * The library replaces functions of single objects (`dispatch`, `stop`, `find`). It never changes nact's classes.
 */
import type { ActorPath, Logger, Ref } from 'nact';

/** A ref as it is at run time. */
export interface NactRef {
  readonly type: string;
  readonly system: { readonly name: string };
  readonly path: ActorPath;
  readonly name: string;
  readonly parent?: NactRef;
  /** Only temporary refs have one. */
  readonly id?: number;
}

/** The common part of actors and the system: both can have children. */
export interface NactParent {
  readonly name: string;
  readonly reference: NactRef;
  readonly children: Map<string, NactActor>;
  /** Absent for the system, and for an actor that has stopped. */
  parent?: NactParent;
  stopped: boolean;
  childSpawned(child: NactActor): void;
  childStopped(child: NactActor): void;
  handleFault(msg: unknown, sender: unknown, error: unknown, child?: unknown): unknown;
  stop(): void;
}

/** An actor as `find` returns it. */
export interface NactActor extends NactParent {
  readonly path: ActorPath;
  readonly system: NactSystem;
  readonly log: Logger | undefined;
  readonly childReferences: Map<string, NactRef>;
  /** nact stops the actor after this many milliseconds without a message; undefined: never. */
  readonly shutdownPeriod?: number;
  /** These two start and stop the timer for `shutdownPeriod`. */
  setTimeout(): void;
  clearTimeout(): void;
  state: unknown;
  onCrash: (msg: unknown, error: unknown, ctx: unknown, child?: unknown) => unknown;
  dispatch(message: unknown, sender?: unknown): void;
  initializeState(): void;
  reset(): void;
  createContext(sender: unknown): Record<string, unknown>;
  createSupervisionContext(msg: unknown, sender: unknown, error: unknown): Record<string, unknown>;
}

/** The system that nact passes to a plugin. */
export interface NactSystem extends NactParent {
  /** Creates the logger of a new actor; undefined as long as the system has no logging. */
  createLogger(ref: NactRef): Logger | undefined;
  find(ref: unknown): unknown;
  /** The queries that wait for an answer, by the number of their temporary ref. */
  readonly tempReferences: ReadonlyMap<number, { readonly reject?: (error: Error) => void }>;
  /** Registers a temporary ref. The first message to it resolves `deferral`. */
  addTempReference(ref: { readonly id: number }, deferral: { readonly resolve: (message: unknown) => void }): void;
  removeTempReference(ref: { readonly id: number }): void;
}

/** Creates a path in the system `name`. */
export function pathOf(system: NactSystem, name: string, parts: readonly string[]): ActorPath {
  return pathLike(system.reference.path, name, parts);
}

/** As {@link pathOf}. nact does not export its class for paths, so this takes it from an existing path. */
export function pathLike(model: ActorPath, name: string, parts: readonly string[]): ActorPath {
  const Path = model.constructor as new (parts: string[], system: string) => ActorPath;
  return new Path(parts.slice(), name);
}

/** Creates a ref with these fields. It has nact's prototype, so that the codec recognizes it as a ref. */
export function refWith(
  system: NactSystem,
  fields: Omit<NactRef, 'system' | 'path' | 'name'> & Partial<NactRef>,
): NactRef {
  const prototype = Object.getPrototypeOf(system.reference) as object;
  return Object.assign(Object.create(prototype) as object, { system: { name: system.name } }, fields) as NactRef;
}

/** The fields of a user's ref. The inverse of {@link outside}. */
export function inside(ref: Ref<never>): NactRef {
  return ref as unknown as NactRef;
}

/** A ref with the type that users see. The inverse of {@link inside}. */
export function outside<Msg>(ref: NactRef): Ref<Msg> {
  return ref as unknown as Ref<Msg>;
}
