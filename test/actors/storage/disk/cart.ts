/** Keyed actors with sends and timers. A kept directory was written with this function, so it must not change. */
import type { Ref } from 'nact';
import { sendTo } from '../../../../actors/groups/types/composing.js';
import type { KeyedContext } from '../../../../actors/sharding/index.js';

/** A text to keep, and what else to do with it. */
export interface ToCart {
  readonly text: string;
  /** Passes it on to a group, or to a ref. */
  readonly to?: string | Ref<ToCart>;
  /** Brings it back after so many milliseconds, by a timer with this name. */
  readonly after?: number;
  readonly name?: string;
  readonly cancel?: string;
  readonly removes?: true;
  /** Leaves a state that cannot be sent. */
  readonly spoils?: true;
}

/** An actor's first state. */
export const initialStateFunc = ({ key }: { readonly key: string }): readonly string[] => [`cart of ${key}`];

/** The actors' function. */
export function apply(texts: readonly string[], message: ToCart, ctx: KeyedContext<ToCart>): readonly string[] {
  const { text, to, after, name, cancel } = message;
  if (typeof to === 'string') ctx.send({ [sendTo]: (sent: ToCart) => ({ group: to, message: sent }) }, { text });
  else if (to) ctx.send(to, { text, from: ctx.self } as ToCart);
  if (after !== undefined) ctx.after(after, { text: `${text} is due` }, name === undefined ? {} : { name });
  if (cancel !== undefined) ctx.cancel(cancel);
  if (message.removes) ctx.remove();
  return message.spoils ? Object.assign([text], { apply }) : [...texts, text];
}
