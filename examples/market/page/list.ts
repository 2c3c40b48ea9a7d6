/** Draws the live pages of a query. */
import type { QueryPage } from 'nact-groups/client';
import { h, messageOf } from './elements.js';

/** What a list shows. */
interface Look<Value> {
  /** The address of its first page. */
  readonly href: string;
  readonly ifEmpty: string;
  readonly card: (item: QueryPage<Value>['items'][number]) => Node[];
}

/** Cards that lead to listings, and a link to the next page. `show` and `fail` are for `watchQuery`. */
export function cardList<Value>({ href, ifEmpty, card }: Look<Value>) {
  const cards = h('ul', { className: 'cards' });
  const foot = h('p', { className: 'note' });
  const show = ({ items, cursor }: QueryPage<Value>): void => {
    const focused = cards.querySelector(':focus')?.id;
    const links = items.map((item) =>
      h('a', { id: item.key, href: `#listing/${item.key}`, className: 'panel' }, ...card(item)),
    );
    cards.replaceChildren(...links.map((link) => h('li', {}, link)));
    links.find(({ id }) => id === focused)?.focus({ preventScroll: true });
    if (cursor) foot.replaceChildren(h('a', { href: `${href}/${cursor}` }, 'Older'));
    else foot.textContent = items.length > 0 ? '' : ifEmpty;
  };
  const fail = (error: unknown): void => {
    cards.replaceChildren();
    foot.replaceChildren(`${messageOf(error)}. `, h('a', { href }, 'Newest'));
  };
  return { elements: [cards, foot], show, fail };
}
