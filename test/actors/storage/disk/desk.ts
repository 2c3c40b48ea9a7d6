/** An actor with sends and timers. A kept directory was written with this function, so it must not change. */
import type { Ref } from 'nact';
import type { ReplicatedContext } from '../../../../actors/index.js';
import { sendTo } from '../../../../actors/groups/types/composing.js';

/** A text to keep, and what else to do with it. */
export interface Note {
  readonly text: string;
  /** Passes it on to a group. `true` means the ref in {@link program}. */
  readonly to?: string | Ref<Note> | true;
  /** Brings it back after so many milliseconds. */
  readonly after?: number;
  /** Cancels the timer of the note with this text. */
  readonly cancel?: string;
  readonly throws?: true;
}

/** A ref that only a running program has. */
export const program: { ref?: Ref<Note> } = {};

/** The actor's function. */
export function apply(texts: readonly string[], note: Note, ctx: ReplicatedContext<Note>): readonly string[] {
  const { text, to, after, cancel } = note;
  if (typeof to === 'string') ctx.send({ [sendTo]: (message: Note) => ({ group: to, message }) }, { text });
  else if (to) ctx.send(to === true ? (program.ref as Ref<Note>) : to, { text, ...(to !== true && { to: ctx.self }) });
  if (after !== undefined) ctx.after(after, { text: `${text} is due` }, { name: text });
  if (cancel !== undefined) ctx.cancel(cancel);
  if (note.throws) throw new Error(text);
  return [...texts, text];
}
