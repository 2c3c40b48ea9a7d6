/** `service` and `provide`: what methods need of their process, without importing it. */
import type { Ref } from 'nact';
import { environment, InvalidOption } from '../../groups/api/index.js';
import { checkName, invalid } from '../../groups/errors/checks.js';
import { directoryOf } from './directory.js';
import type { Service } from './types.js';

/**
 * Names something that methods get by `ctx.use`, such as a payment provider or a `jobs` queue. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const mailer = service<{ send(to: string): Promise<void> }>('mailer');
 * defineObject({ state: () => 0, methods: { greet: (ctx) => ctx.use(mailer).send(ctx.key) } });
 * ```
 */
export function service<Value>(name: string): Service<Value> {
  checkName("a service's name", name);
  return Object.freeze({ serviceName: name });
}

/**
 * Gives a service its value in one system. Call it before `spawnObjects`. Throws `InvalidOption` and `NotInDomain`.
 *
 * @example
 * ```ts
 * const taxRate = service<number>('tax rate');
 * provide(system, taxRate, 0.19);
 * ```
 */
export function provide<Value>(system: Ref<never>, named: Service<Value>, value: NoInfer<Value>): void {
  const env = environment(system);
  const name = nameOf('the second argument of provide', named);
  const { services } = directoryOf(env);
  if (services.has(name) && !env.reload)
    throw new InvalidOption(`this system has a service '${name}' already: provide it once, or choose another name`);
  services.set(name, value);
}

/** Throws `InvalidOption`. */
export function nameOf(what: string, named: Service<unknown> | undefined): string {
  if (typeof named?.serviceName !== 'string') throw invalid(what, 'a result of service(name)', named);
  return named.serviceName;
}
