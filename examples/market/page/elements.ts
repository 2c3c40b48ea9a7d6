/** Makes the page's elements. Strings become text nodes, so nothing that a user writes is read as HTML. */
import { GatewayError } from 'nact-groups/client';
import { TooLittleMoney } from '../errors.js';

/** An element with these properties and children. */
export function h<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

/** A control with its label. */
export function field(label: string, control: HTMLElement): HTMLElement {
  return h('label', {}, label, control);
}

/** A control for whole dollars. */
export function priceInput(): HTMLInputElement {
  return h('input', { type: 'number', min: '1', max: '1000000', required: true });
}

/** A price as text. */
export function dollars(price: number): string {
  return `$${price.toLocaleString('en-US')}`;
}

/** A sentence for the user. */
export function messageOf(error: unknown): string {
  if (error instanceof GatewayError) return error.issues[0]?.message ?? error.message;
  return error instanceof Error ? error.message : String(error);
}

/** A form that runs one action at a time, and shows why it has failed. The action gets the pressed button. */
export function form(className: string, children: Node[], action: (button: unknown) => Promise<void>): HTMLElement {
  const alert = h('p', { role: 'alert' });
  const element = h('form', { className }, ...children, alert);
  element.onsubmit = async (event) => {
    event.preventDefault();
    if (element.ariaBusy) return;
    element.ariaBusy = 'true';
    alert.textContent = '';
    try {
      await action(event.submitter);
    } catch (error) {
      alert.textContent = messageOf(error);
      if (error instanceof TooLittleMoney)
        alert.append(' ', h('a', { href: `#account/${error.missing}` }, `Add ${dollars(error.missing)}`));
    }
    element.ariaBusy = null;
  };
  return element;
}
