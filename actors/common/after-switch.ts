/**
 * Objects and sharded maps run only in a domain that has switched (rule V15). They tell that to `spawnSharded`, and the
 * node tells its tools while it waits for an operator to switch.
 */
const key = Symbol('onlyAfterSwitch');

/** The props that say so. */
export const onlyAfterSwitch = { [key]: true };

/** True for props that include {@link onlyAfterSwitch}. */
export function isOnlyAfterSwitch(props: object): boolean {
  return key in props;
}

/** Whether a node waits. It takes no work of the domain then, since any function of its program may call those actors. */
export class SwitchWait {
  /** Each is true while its actors refuse calls with "Switch first". */
  readonly probes = new Set<() => boolean>();
  readonly #listeners = new Set<() => void>();

  get isWaiting(): boolean {
    for (const probe of this.probes) if (probe()) return true;
    return false;
  }

  /** Calls `listener` whenever {@link isWaiting} may have changed. The result cancels that. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Calls the listeners. */
  notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}

const waits = new WeakMap<object, SwitchWait>();

/** The wait of the node that has this system. */
export function switchWaitOf(system: object): SwitchWait {
  const wait = waits.get(system) ?? new SwitchWait();
  waits.set(system, wait);
  return wait;
}
