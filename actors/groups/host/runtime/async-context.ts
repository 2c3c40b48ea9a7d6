/** Keeps the async context of one request from users' code that runs for another. */
import { AsyncResource } from 'node:async_hooks';

/** An async context. It keeps no process alive, and says so to tools that look for open handles, such as Jest. */
export class Scope extends AsyncResource {
  hasRef(): boolean {
    return false;
  }
}

/** What Deno has of the engine's async context. */
interface DenoCore {
  getAsyncContext?(): unknown;
  setAsyncContext?(context: unknown): void;
}

/**
 * The properties that Node.js needs on a resource. All others hold values of the context in which the resource was
 * made.
 */
const ownOfResource = /^(async_id_symbol|trigger_async_id_symbol|destroyed)$/;

/**
 * Creates a context without values, even if the library is first imported during a request. Only Bun loads modules in
 * an empty context by itself.
 */
function emptyScope(): Scope {
  const deno = Reflect.get(globalThis, 'Deno') as ({ internal: symbol } & Record<symbol, unknown>) | undefined;
  const { core } = (deno?.[deno.internal] ?? {}) as { core?: DenoCore };
  const present = core?.getAsyncContext?.();
  core?.setAsyncContext?.(undefined);
  const scope = new Scope('nact-groups');
  core?.setAsyncContext?.(present);
  for (const symbol of Object.getOwnPropertySymbols(scope))
    if (!ownOfResource.test(symbol.description ?? '')) Reflect.deleteProperty(scope, symbol);
  return scope;
}

const root = emptyScope();

/** Calls `action` in a new async context, which has no request's `AsyncLocalStorage` values, and no `node:domain`. */
export function inEmptyContext<T>(action: () => T): T {
  // `enterWith` writes to the running resource, so each action gets its own
  return root.runInAsyncScope(() => outsideDomain(() => new Scope('nact-groups').runInAsyncScope(action)));
}

/** A domain of `node:domain` takes the unhandled rejections of the code that begins in it, so the process never hears them. */
function outsideDomain<T>(action: () => T): T {
  const domain: unknown = Reflect.get(process, 'domain');
  if (!domain) return action();
  Reflect.set(process, 'domain', null);
  try {
    return action();
  } finally {
    Reflect.set(process, 'domain', domain);
  }
}
