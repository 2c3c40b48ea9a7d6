/** Tells which requests are a gateway's. */
import type { Exchange } from '../exchange.js';
import { decodedIfValid, split } from '../input.js';
import { Problem, quoted } from '../problem.js';

/** What a mount needs of its gateway. */
export interface Mounted {
  readonly base: string;
  /** The first parts of its paths. */
  readonly names: ReadonlySet<string>;
  /** `path` lies below the base, and `given` goes to `authenticate`. Never throws. */
  readonly serve: (exchange: Exchange, path: string, given: readonly unknown[]) => void;
  readonly close: () => void;
}

/** A request's target, split at its question mark. */
export function partsOf(target = ''): [path: string, query: string] {
  const mark = target.indexOf('?');
  return mark < 0 ? [target, ''] : [target.slice(0, mark), target.slice(mark + 1)];
}

/** The path below a base, with its method decoded. Undefined if it is not the gateway's. */
export function pathBelow(base: string, whole: string, names: ReadonlySet<string>): string | undefined {
  if (!whole.startsWith(`${base}/`)) return undefined;
  const [name, method] = split(whole.slice(base.length + 1));
  if (!names.has(name)) return undefined;
  if (method === undefined) return name;
  return name === 'watch' ? undefined : `${name}/${hasNeedlessEscape(method) ? method : decodedIfValid(method)}`;
}

/** Such a path names nothing: `%63lear` would pass a middleware that guards the path of `clear`. */
export function hasNeedlessEscape(path: string): boolean {
  return /%(2[de]|3\d|[46][1-9a-f]|[57][\da]|5f)/i.test(path);
}

/** The answer to a path that is not the gateway's. */
export function notExposed(whole: string, base: string): Problem {
  const hint = whole.startsWith(`${base}/`) ? '' : `: the gateway's base is ${quoted(base)}`;
  return new Problem('not-found', `nothing is exposed at ${quoted(whole)}${hint}`);
}
