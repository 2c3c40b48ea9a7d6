/** A reader's place in the progress of a call, and its text. */

/** The reader has had `count` values of a run, or gaps in their place. */
export interface Cursor {
  readonly run: string;
  readonly count: number;
}

/** The place of a reader that has had nothing. No run has this name. */
export const beginning: Cursor = { run: 'none', count: 0 };

/** The text for `onProgress` and for messages. */
export function textOf({ run, count }: Cursor): string {
  return `${run}.${count}`;
}

/** The text may come from anybody. One that is no cursor stands for values of some other run. */
export function cursorIn(text: string | undefined): Cursor {
  if (!text) return beginning;
  const [, run = beginning.run, count = 1] = /^([\w-]{1,32})\.(\d{1,15})$/.exec(text) ?? [];
  return { run, count: Number(count) };
}
