/** The form for a new listing, with a description that arrives word by word. */
import type { StreamingCall } from 'nact-groups/client';
import { client } from './client.js';
import { field, form, h, priceInput } from './elements.js';

async function fill(box: HTMLTextAreaElement, draft: StreamingCall<string, string>): Promise<void> {
  let text = '';
  for await (const item of draft) {
    if (item.kind === 'value') text += item.value;
    // the writer's process has died, and another begins from the start
    if (item.kind === 'restart') text = '';
    box.value = text;
  }
  // the result is whole even after a gap
  box.value = await draft;
}

/** Leads to the new listing. */
export function sellView(me: string, signal: AbortSignal): HTMLElement {
  const key = crypto.randomUUID();
  const title = h('input', { maxLength: 80, required: true });
  const price = priceInput();
  const description = h('textarea', { maxLength: 1000, rows: 5, required: true });
  const draft = h('button', { className: 'quiet', formNoValidate: true }, 'Draft from the title');
  const children = [
    h('h1', {}, 'Sell something'),
    field('Title', title),
    field('Price in dollars', price),
    field('Description', description),
    h('div', { className: 'row' }, h('button', {}, 'Publish'), draft),
    h('p', { className: 'note' }, 'Drafts come from a stand-in with a fixed text, not from a language model.'),
  ];
  return form('panel stack narrow', children, async (button) => {
    if (button === draft) return fill(description, client.assistants.of(me, { signal }).draft(title.value));
    const goods = { title: title.value, description: description.value, price: price.valueAsNumber };
    await client.listings.of(key, { signal }).open(goods);
    location.hash = `listing/${key}`;
  });
}
