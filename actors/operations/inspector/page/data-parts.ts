/** What the views of maps, queues and locks are made of. */
import type { ShownValue } from '../data.js';
import type { PageAsk } from './asking.js';
import { type DomAttributes, button, byId, el, setText } from './dom.js';
import { counted, cutTo, indented } from './spelling.js';

/** Characters of a reason or a stack on the page. */
const textCharsMax = 100_000;

/** What a view needs of its panel. */
export interface Panel {
  readonly ask: PageAsk;
  readonly canChange: boolean;
  /** Does the work of a click, and shows its failure. */
  readonly run: (work: () => Promise<void>) => void;
  /** Makes one change at a time, reads the view again, and shows the words that `work` returns. Null: nothing was done. */
  readonly change: (work: () => Promise<string | null>) => void;
}

/** A form. `main.ts` keeps all forms from sending anything. */
export function form(attributes: DomAttributes, submit: () => void, ...children: readonly Node[]): HTMLFormElement {
  return Object.assign(el('form', attributes, ...children), { onsubmit: submit });
}

/** Asks before something is destroyed. The focus begins on the harmless answer. */
export function confirmed(question: string, verb: string): Promise<boolean> {
  const dialog = byId<HTMLDialogElement>('question');
  setText(byId('question-text'), question);
  const yes = byId('question-yes');
  yes.textContent = verb;
  // the second half of a double click may land here
  yes.onclick = ({ detail }) => detail < 2;
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => resolve(dialog.returnValue === 'yes'), { once: true });
  });
}

/** Names with their values. */
export function facts(pairs: Readonly<Record<string, string>>): HTMLElement {
  const items = Object.entries(pairs).flatMap(([name, text]) => [el('dt', {}, name), el('dd', {}, text)]);
  return el('dl', { class: 'facts' }, ...items);
}

/** A text of many lines below its title. */
export function textBlock(title: string, text: string): HTMLElement {
  return block(title, cutTo(text, textCharsMax));
}

/** A value below its title. The user can save the whole of one that is cut. */
export function valueBlock(
  { run }: Panel,
  title: string,
  { json, isCut, bytes }: ShownValue,
  readWhole: () => Promise<ShownValue | undefined>,
): HTMLElement {
  if (!isCut) return block(title, indented(json));
  const save = async (): Promise<void> => {
    const value = await readWhole();
    if (value === undefined) throw new Error('The value is gone.');
    const href = URL.createObjectURL(new Blob([value.json], { type: 'application/json' }));
    el('a', { href, download: `${title.toLowerCase()}.json` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  const note = el('span', { class: 'note' }, `This is the beginning of ${counted(bytes, 'byte')}.`);
  const download = button('Download all', () => run(save), { 'data-key': `download ${title}` });
  return block(title, `${indented(json)}…`, el('div', { class: 'tools' }, note, download));
}

function block(title: string, text: string, ...more: readonly Node[]): HTMLElement {
  const attributes = { tabindex: 0, role: 'region', 'aria-label': title, 'data-key': title };
  return el('div', { class: 'block' }, el('h4', {}, title), el('pre', attributes, text), ...more);
}
