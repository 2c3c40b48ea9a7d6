/**
 * Corrects nact's own types where they are wrong or too loose. A program that imports `nact-groups` gets these types.
 *
 * nact 7.6 declares `Ref<T>` as an empty class. So every ref fits every other, and `dispatch` takes any message. It also declares that
 * `start` takes a string, which the code ignores: `start` takes `{ name }`. In nact's own types `start` returns a `Ref<never>`. That does
 * not fit `Ref<any>` once refs are strict, so the functions below have overloads for it.
 */
import type { ActorContext, ActorProps, Plugin } from 'nact';

declare const messageOf: unique symbol;

declare module 'nact' {
  /** A ref takes the messages that its actor takes. So it is contravariant in the type of its messages. */
  interface Ref<T> {
    /** Exists only for the compiler, never at run time. */
    readonly [messageOf]?: (message: T) => void;
  }

  /** Starts a system. Its name has to be unique in the process. Without a name, nact makes up one. */
  export function start(options?: { readonly name?: string } | Plugin, ...plugins: Plugin[]): Ref<unknown>;

  /** Stops an actor or a system. */
  export function stop(actor: Ref<never>): void;

  /** Spawns an actor below another or below the system. */
  export function spawn<State, Msg>(
    parent: Ref<never>,
    f: (state: State, msg: Msg, ctx: ActorContext<Msg, Ref<unknown>>) => NoInfer<State> | Promise<NoInfer<State>>,
    name?: string,
    properties?: ActorProps<NoInfer<State>, NoInfer<Msg>, Ref<unknown>>,
  ): Ref<Msg>;
}
