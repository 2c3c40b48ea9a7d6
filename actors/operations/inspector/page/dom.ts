/**
 * Creates elements without parsing markup. Keys and names come from users and other machines. Whatever they contain stays
 * text, with its direction marks spelled out.
 */
import { spellMarks } from '../../../../lib/direction-marks.js';
import { whole } from './spelling.js';

/** Attributes by name. Those with the value `false`, `null` or `undefined` are omitted. */
export type DomAttributes = Readonly<Record<string, string | number | boolean | null | undefined>>;

type DomChild = Node | string;

/** Creates an HTML element. */
export function el<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: DomAttributes = {},
  ...children: readonly DomChild[]
): HTMLElementTagNameMap[Tag] {
  return dress(document.createElement(tag), attributes, children);
}

/** Creates an SVG element. */
export function svg<Tag extends keyof SVGElementTagNameMap>(
  tag: Tag,
  attributes: DomAttributes = {},
  ...children: readonly DomChild[]
): SVGElementTagNameMap[Tag] {
  return dress(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
}

function dress<Type extends Element>(element: Type, attributes: DomAttributes, children: readonly DomChild[]): Type {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value === null || value === undefined) continue;
    const text = value === true ? '' : String(value);
    element.setAttribute(name, name === 'title' || name === 'aria-label' ? spellMarks(text) : text);
  }
  element.append(...children.map((child) => (typeof child === 'string' ? spellMarks(child) : child)));
  return element;
}

/** A path of these classes, which shows its title under the pointer. */
export function path(classes: string, d: string, title?: string): SVGElement {
  return svg('path', { class: classes, d }, ...(title === undefined ? [] : [svg('title', {}, title)]));
}

/** A row of a table. A number or a text becomes a cell for figures. */
export function tableRow(...cells: readonly (HTMLElement | string | number)[]): HTMLElement {
  const figure = (cell: string | number) =>
    el('td', { class: 'number' }, typeof cell === 'number' ? whole(cell) : cell);
  return el('tr', {}, ...cells.map((cell) => (typeof cell === 'object' ? cell : figure(cell))));
}

/** A row with a note across all columns. */
export function noteRow(colspan: number, note: string): HTMLElement {
  return tableRow(el('td', { colspan, class: 'soft' }, note));
}

/** A button. */
export function button(text: string, click: () => void, attributes: DomAttributes = {}): HTMLButtonElement {
  return Object.assign(el('button', { type: 'button', ...attributes }, text), { onclick: click });
}

/** The page's element with this id. */
export function byId<Type extends HTMLElement = HTMLElement>(id: string): Type {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no #${id}`);
  return element as Type;
}

/** Listens to clicks on the children of an element that have this entry in their `dataset`. */
export function onButton(id: string, entry: string, click: (value: string) => void): void {
  byId(id).addEventListener('click', ({ target }) => {
    const value = (target as HTMLElement).dataset[entry];
    if (value !== undefined) click(value);
  });
}

/** Sets a text if it differs. */
export function setText(element: Element, text: string): void {
  const spelled = spellMarks(text);
  if (element.textContent !== spelled) element.textContent = spelled;
}

/**
 * Replaces the contents of an element, and keeps the focus on the child with the same `data-key`. Equal nodes stay in
 * place: a browser sends no click if the pressed element disappears before the button is released.
 */
export function fill(element: Element, children: readonly Node[]): void {
  const focused = element.contains(document.activeElement) ? document.activeElement : null;
  const key = keyOf(focused?.closest('[data-key]'));
  become(element, children);
  if (focused === document.activeElement || key === undefined) return;
  for (const each of element.querySelectorAll<HTMLElement>('[data-key]')) if (keyOf(each) === key) each.focus();
}

function become(element: Element, children: readonly Node[]): void {
  const before = [...element.childNodes];
  children.forEach((next, i) => {
    const now = before[i];
    if (now === undefined) element.append(next);
    else if (!now.isEqualNode(next)) renew(now, next);
  });
  for (const gone of before.slice(children.length)) gone.remove();
}

function renew(now: ChildNode, next: Node): void {
  const isSame =
    now instanceof Element && next instanceof Element && now.tagName === next.tagName && keyOf(now) === keyOf(next);
  if (!isSame) return now.replaceWith(next);
  for (const name of now.getAttributeNames()) if (!next.hasAttribute(name)) now.removeAttribute(name);
  for (const { name, value } of next.attributes) if (now.getAttribute(name) !== value) now.setAttribute(name, value);
  become(now, [...next.childNodes]);
}

function keyOf(element: Element | null | undefined): string | undefined {
  return element?.getAttribute('data-key') ?? undefined;
}
