/** Signing up, in and out. */
import { userChanged } from 'nact-groups/client';
import { client, type Visit } from './client.js';
import { dollars, field, form, h } from './elements.js';

/** Calls a route of sign-in.ts, and tells all tabs. */
export async function changeUser(method: string, path: string, body = {}): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(path, { method, headers, body: JSON.stringify(body) }).catch(() => undefined);
  if (response?.status === 400) throw new Error(await response.text());
  if (!response?.ok) throw new Error('The server has not answered. Try again.');
  userChanged(client);
}

function signInDialog(): HTMLDialogElement {
  const name = h('input', { autocomplete: 'username', required: true });
  const password = h('input', { type: 'password', autocomplete: 'current-password', required: true });
  const email = h('input', { type: 'email', autocomplete: 'email' });
  const signUp = h('button', { className: 'quiet' }, 'Create account');
  const cancel = h('button', { type: 'button', className: 'quiet', onclick: () => dialog.close() }, 'Cancel');
  const buttons = h('div', { className: 'row' }, h('button', {}, 'Sign in'), signUp, cancel);
  const fields = form(
    'stack',
    [
      h('h2', {}, 'Welcome'),
      field('Name', name),
      field('Password', password),
      field('E-mail, for a new account', email),
      buttons,
    ],
    (button) =>
      changeUser('POST', button === signUp ? '/accounts' : '/session', {
        name: name.value,
        password: password.value,
        email: email.value,
      }),
  );
  const dialog = h('dialog', { ariaLabel: 'Welcome', className: 'panel' }, fields);
  return dialog;
}

/** What the header offers a member or a guest. */
export function accountBar({ me, signal }: Visit): HTMLElement[] {
  if (!me) {
    const dialog = signInDialog();
    return [h('button', { onclick: () => dialog.showModal() }, 'Sign in or join'), dialog];
  }
  const balance = h('span', { className: 'note' });
  client.wallets.of(me, { signal }).watch(
    (left) => balance.replaceChildren(`${dollars(left)} to spend`),
    // the member has signed out
    () => balance.remove(),
  );
  return [
    h('a', { href: '#account', className: 'me', title: 'Your account' }, me),
    balance,
    h('a', { href: '#bought' }, 'Orders'),
    h('a', { href: '#sold' }, 'Sales'),
    h('a', { href: '#sell', className: 'button' }, 'Sell'),
    form('row', [h('button', { className: 'quiet' }, 'Sign out')], () => changeUser('DELETE', '/session')),
  ];
}
