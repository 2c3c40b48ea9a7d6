/** Checks the props `version` and `previous`, and converts a state from one version to a later one. */
import { inspect } from 'node:util';
import { copyOfValue } from '../../../storage/codec/copying.js';
import { isCount } from '../../../storage/codec/send-batch.js';
import type { Previous, VersionProps } from '../../types/versions.js';
import { InvalidOption } from '../../errors/errors.js';
import { checkedFlag, checkKeys } from '../options/options.js';
import { isPromise } from './calls.js';

/** The function and all props of one version. */
export type Version<Props> = Props & Pick<Previous<unknown>, 'f' | 'upgrade' | 'immutable'> & { version: number };

/** The props that a version may have of its own. */
export interface OwnProps {
  /**
   * The props that affect the function's results, so an earlier version must state its own. Each list holds
   * alternatives.
   */
  readonly stated: readonly (readonly string[])[];
  /** The props that an earlier version takes from the next one, unless it states them. */
  readonly inherited: readonly string[];
}

/** The versions that these props name, the oldest first. Throws {@link InvalidOption}. */
export function versionsIn<Props extends VersionProps<unknown>>(
  name: string,
  f: Previous<unknown>['f'],
  props: Props,
  own: OwnProps,
): Version<Props>[] {
  const { version = 0, switchWhen = 'ready', compare = true } = props;
  checkedFlag('compare', compare);
  if (!isCount(version)) throw new InvalidOption(`version must be a whole number from 0, not ${inspect(version)}`);
  if (switchWhen !== 'ready' && switchWhen !== 'told')
    throw new InvalidOption(`switchWhen must be 'ready' or 'told', not ${inspect(switchWhen)}`);
  const all: Version<Props>[] = [{ ...props, f, version }];
  for (let next = all[0]; next?.previous !== undefined; next = all[0]) {
    checkPrevious(`the version of '${name}' before ${next.version}`, next.previous, next, own);
    const unset = Object.fromEntries([...own.stated.flat(), 'previous', 'upgrade'].map((prop) => [prop, undefined]));
    all.unshift({ ...next, ...unset, ...next.previous });
  }
  return all;
}

function checkPrevious(what: string, previous: Previous<unknown>, next: Version<object>, own: OwnProps): void {
  checkKeys(what, previous, ['version', 'f', 'upgrade', 'previous', ...own.stated.flat(), ...own.inherited]);
  const { version, f, initialState: _state, immutable = false, previous: _before, ...functions } = previous;
  if (!isCount(version) || version >= next.version)
    throw new InvalidOption(`${what} needs a lower version, not ${inspect(version)}; a program that states none has 0`);
  checkedFlag('immutable', immutable);
  for (const [prop, value] of Object.entries({ f, ...functions }))
    if (typeof value !== 'function' && (value !== undefined || prop === 'f'))
      throw new InvalidOption(`${prop} of ${what} must be a function, not ${inspect(value)}`);
  for (const props of own.stated) {
    const given = props.find((prop) => Reflect.get(next, prop) !== undefined);
    if (given !== undefined && !props.some((prop) => prop in previous))
      throw new InvalidOption(`${what} needs its own ${given}: give it in previous, or undefined if it had none`);
  }
}

/** The state as of version `to`, by default the newest. The given state stays as it is. Throws as an `upgrade` does. */
export function upgraded(
  all: readonly Version<object>[],
  state: unknown,
  key: string,
  from: number,
  to = Infinity,
): unknown {
  for (const { version, upgrade, immutable } of all) {
    if (!upgrade || version < from || version >= to) continue;
    const next = upgrade((immutable ? state : copyOfValue(state)) as never, { key });
    if (isPromise(next)) next.then(undefined, () => undefined);
    if (isPromise(next) || (next === undefined && state !== undefined))
      throw new InvalidOption(
        `upgrade of version ${version} must return the state, not ${next ? 'a promise' : 'undefined'}`,
      );
    state = next;
  }
  return state;
}

/** The reason and the remedy for a process that lacks a version. */
export function lackOf(
  needed: number,
  own: readonly number[],
  ifEarlier = `give the actor previous: { version: ${needed}, f }`,
): string {
  const remedy = own.every((version) => version < needed)
    ? 'a switch cannot be undone, so start the newer program'
    : ifEarlier;
  return `it needs version ${needed} of its function, and this process has ${own.join(' and ')}: ${remedy}`;
}
