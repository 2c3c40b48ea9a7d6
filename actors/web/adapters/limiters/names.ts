/**
 * Names for limiters that have none. Processes of one program must find the same name for a limiter, and no deploy may
 * give that name to another limiter. Numbering them in order of creation would break this as soon as a deploy adds one.
 *
 * So a limiter is named after its terms, such as its limit and its window. *Twins* have the same terms. They are also
 * named after the code that has made them, and so begin anew when one of those files changes.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { Ref } from 'nact';
import { environment } from '../../../groups/api/index.js';

/** A call in a stack. */
type StackFrame = readonly [file: string, line: number, column: number];

/** The calls that have led to a limiter, innermost first. */
export type CallSite = readonly StackFrame[];

/** The options that the stores of both packages take. */
export const limiterOptionNames = ['name', 'exact', 'slack', 'maxKeys', 'durable', 'replica', 'whileWedged'];

const framesMax = 50;
/**
 * Further twins are only numbered, since a program may make a limiter for each customer. A deploy that adds one of these
 * may give its name to another.
 */
const comparedMax = 100;

const foreign = /^$|^node:|[\\/]node_modules[\\/]/;
const digests = new Map<string, string>();

/** The calls of the user's own code that have led to this function. */
export function originOf(callee: (...args: never[]) => unknown): CallSite {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- it is only put back
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: unknown } = {};
  try {
    Error.stackTraceLimit = framesMax;
    Error.prepareStackTrace = (_, sites) => sites;
    Error.captureStackTrace(holder, callee);
    const sites = Array.isArray(holder.stack) ? (holder.stack as NodeJS.CallSite[]) : [];
    return sites
      .map((site): StackFrame => [site.getFileName() ?? '', site.getLineNumber() ?? 0, site.getColumnNumber() ?? 0])
      .filter(([file]) => !foreign.test(file));
  } catch {
    // `Error` is frozen. Twins then differ only by their order
    return [];
  } finally {
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** The limiters without a name of one adapter in one system. */
export class Unnamed {
  readonly #byTerms = new Map<string, { count: number; readonly origins: CallSite[] }>();
  /** How many limiters were added. */
  size = 0;

  /** `remedy` says how a user gives a limiter a name. */
  constructor(
    private readonly system: Ref<never>,
    private readonly remedy: string,
  ) {}

  /** Adds a limiter. Ask for its name at its first use: by then the program has made its twins. */
  add(terms: string, origin: CallSite): () => string {
    const twins = this.#byTerms.get(terms) ?? { count: 0, origins: [] };
    this.#byTerms.set(terms, twins);
    this.size += 1;
    const at = twins.count++;
    if (at >= comparedMax) return () => `${terms} (number ${at + 1})`;
    twins.origins.push(origin);
    // a deploy may overwrite the files later
    if (at > 0) for (const [file] of [...origin, ...(twins.origins[0] as CallSite)]) digestOfFile(file);
    if (at === 1) {
      const message = `two limiters are '${terms}', so a deploy may begin their counts anew; ${this.remedy}`;
      environment(this.system).warn('twins', message);
    }
    let name: string | undefined;
    return () => (name ??= twins.count === 1 ? terms : `${terms} (${placeOf(at, twins.origins)})`);
  }
}

/** A `keyGenerator` may return a number, nothing, or a client's malformed text. The default stores count those too. */
export function textOf(key: unknown): string {
  return String(key).replace(/\p{Surrogate}/gu, '\ufffd');
}

/** A short digest of a text. */
export function digestOfText(text: string | Buffer): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

/** Tells a twin from the others: by the calls that not all twins share, and by its order among equal ones. */
function placeOf(at: number, twins: readonly CallSite[]): string {
  const origin = twins[at] as CallSite;
  const isShared = (frame: StackFrame) => twins.every((twin) => twin.some((other) => isSame(frame, other)));
  const shared = (twins[0] as CallSite).filter(isShared);
  const pathOf = (twin: CallSite) =>
    twin
      .filter((frame, depth) => depth === 0 || !shared.some((other) => isSame(frame, other)))
      .map(([file, line, column]) => `${digestOfFile(file)}:${line}:${column}`)
      .join();
  const path = pathOf(origin);
  const alike = [...twins.keys()].filter((other) => pathOf(twins[other] as CallSite) === path);
  const order = `${alike.indexOf(at) + 1} of ${alike.length}`;
  // a list that a loop walks may be in any of the files, and not in the call that the twins share
  const files = alike.length > 1 ? origin.map(([file]) => digestOfFile(file)).join() : '';
  return `${digestOfText(path + files)}, ${order}`;
}

function isSame(one: StackFrame, other: StackFrame): boolean {
  return one[1] === other[1] && one[2] === other[2] && one[0] === other[0];
}

/** Stands for a file's text. Its path would differ between machines and between the folders of releases. */
function digestOfFile(file: string): string {
  let digest = digests.get(file);
  try {
    digest ??= digestOfText(readFileSync(file.startsWith('file:') ? new URL(file) : file));
  } catch {
    digest = basename(file);
  }
  digests.set(file, digest);
  return digest;
}
