/** `userChanged`: a client cannot see a cookie change, so the page says it. */
import { isBrowser } from './identity.js';

/** The key of the function by which a client forgets its user. */
export const forgetUser = Symbol();

/** The channel of all tabs. Undefined where there are none, or the page may not use it. */
export function userChannel(): InstanceType<typeof BroadcastChannel> | undefined {
  try {
    return isBrowser() ? new BroadcastChannel('nact-groups') : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Call it when somebody has signed in or out. This client, and those of the site's other tabs, drop their views and
 * subscribe anew. Their listeners of events get a `gap`.
 *
 * @example
 * ```ts
 * async function signOut(client: GatewayClient<{}>) {
 *   await fetch('/session', { method: 'DELETE' });
 *   userChanged(client);
 * }
 * ```
 */
export function userChanged(client: { readonly status: unknown }): void {
  const forget = (client as { [forgetUser]?: () => void } | undefined)?.[forgetUser];
  if (!forget) throw new TypeError('userChanged needs a client');
  forget();
  const channel = userChannel();
  channel?.postMessage(null);
  channel?.close();
}
