/** A member's own page: adding money, and deleting the account. */
import { changeUser } from './account.js';
import { client } from './client.js';
import { field, form, h, priceInput } from './elements.js';

const outcomes = {
  pending: 'Waiting for the provider…',
  approved: 'Your last payment has arrived.',
  declined: 'Your card was declined.',
};

function paymentForm(me: string, signal: AbortSignal, suggested: string): HTMLElement {
  const outcome = h('p', { role: 'status' });
  client.accounts.of(me, { signal }).watch(
    (payment) => outcome.replaceChildren(payment ? outcomes[payment] : ''),
    // the member has signed out
    () => outcome.remove(),
  );
  const amount = priceInput();
  amount.value = suggested;
  const children = [
    h('h2', {}, 'Add money'),
    h('p', { className: 'note' }, 'A stand-in plays the payment provider. It declines more than $500.'),
    h('div', { className: 'row' }, field('Amount in dollars', amount), h('button', {}, 'Pay by card')),
    outcome,
  ];
  return form('panel stack', children, async () => {
    await client.accounts.of(me).addMoney(amount.valueAsNumber);
    amount.value = '';
  });
}

function deletionForm(me: string): HTMLElement {
  const password = h('input', { type: 'password', autocomplete: 'current-password', required: true });
  const effects = `Your address, your money, your listings and their chats go for good.
    Orders and your lines in other chats keep your name.`;
  const button = h('button', { className: 'danger' }, 'Delete account');
  const children = [
    h('h2', {}, 'Leave the market'),
    h('p', { className: 'note' }, effects),
    h('div', { className: 'row' }, field('Your password', password), button),
  ];
  return form('panel stack', children, async () => {
    await changeUser('DELETE', '/accounts', { name: me, password: password.value });
    location.hash = '';
  });
}

/** The address may suggest an amount. */
export function profileView(me: string, signal: AbortSignal, suggested = ''): HTMLElement {
  const heading = h('h1', {}, 'Your account');
  return h('section', { className: 'stack narrow' }, heading, paymentForm(me, signal, suggested), deletionForm(me));
}
