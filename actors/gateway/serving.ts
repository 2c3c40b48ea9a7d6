/** Serves a request, whichever framework has passed it on. See docs/wire.md. */
import { AsyncResource } from 'node:async_hooks';
import type { Environment } from '../index.js';
import { type Caller, CallFailed, type User } from '../objects/index.js';
import { invalid } from '../common/checks.js';
import { stackOf, thrownOf } from '../common/thrown.js';
import { Scope } from '../common/async-context.js';
import { Budget, type Limits, Share } from './budget.js';
import { type Exposure, readMillis } from './exposing.js';
import type { Exchange, Visit } from './exchange.js';
import { arrayIn, idempotencyKeyIn, split, validated, valuesIn } from './input.js';
import { checkSite } from './origins.js';
import { jsonOf } from './json.js';
import { otherUser, Problem, problemOfCall, quoted, unavailable } from './problem.js';
import { Streams } from './streams/streams.js';
import type { GatewayOptions } from './types.js';
import { tagOf, tellTag } from './user-tag.js';

/** What a request counts towards `limits.bytesMax`. */
const requestBytes = 12 * 1024;

const everybody: User = Object.freeze({ id: '' });

/** The checked options. */
export interface Settings extends Pick<GatewayOptions<unknown, unknown>, 'authenticate' | 'name'> {
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly origins: readonly string[];
  readonly limits: Limits;
}

/** The running part of a gateway. */
export class Server {
  readonly #budget: Budget;
  readonly #streams: Streams;
  #isClosed = false;

  constructor(
    private readonly env: Environment,
    private readonly settings: Settings,
  ) {
    this.#budget = new Budget(settings.limits);
    this.#streams = new Streams({
      ...settings,
      env,
      isAble: () => this.#isAble,
      problemOf: this.#problemOf,
    });
  }

  /** `path` lies below the gateway's base, and `given` is the framework's request. Never throws. */
  serve(exchange: Exchange, path: string, given: unknown): void {
    // what `authenticate` stores with `enterWith` must not stay with the connection, which a proxy shares among users
    new Scope('nact-groups')
      .runInAsyncScope(() => this.#serve(exchange, path, given))
      .catch((error: unknown) => {
        this.#problemOf(error, 'an answer');
        exchange.destroy();
      });
  }

  async #serve(exchange: Exchange, path: string, given: unknown) {
    let share: Share | undefined;
    try {
      checkSite(exchange, this.settings.origins);
      if (exchange.method === 'OPTIONS') return exchange.answer(undefined);
      // also a gateway that is cut off names the user, so that a client's first call can go on elsewhere
      const asksForUser = path === 'watch' && exchange.query === 'user';
      const { connection } = exchange;
      if (!(this.#isAble || asksForUser) || !connection) throw unavailable();
      const user = await this.#userOf(given);
      const tag = tagOf(user);
      tellTag(exchange, tag);
      if (asksForUser) return exchange.answer(undefined);
      share = new Share(this.#budget, user === everybody ? connection : user.id);
      share.take('bytes', requestBytes);
      await this.#route({ exchange, user, tag, share }, path);
    } catch (error) {
      const problem = this.#problemOf(error);
      if (exchange.isAnswered) exchange.destroy();
      else exchange.answer(problem);
    } finally {
      if (share) exchange.onClose(share.release.bind(share));
    }
  }

  /** See `Gateway.close`. */
  close(): void {
    this.#isClosed = true;
    this.#streams.poll();
  }

  get #isAble(): boolean {
    const { env } = this;
    return !this.#isClosed && !env.isLeaving() && (!env.isCutOff() || env.isOnlyDelayed());
  }

  async #userOf(request: unknown): Promise<User> {
    const { authenticate } = this.settings;
    if (authenticate === 'public') return everybody;
    const user = await authenticate(request);
    if (user === undefined || user === null) throw new Problem('unauthenticated', 'sign in first');
    if (typeof user.id === 'string' && user.id !== '') return user;
    throw invalid('the id of the user that authenticate returns', 'a string that is not empty', user.id);
  }

  async #route(visit: Visit, path: string): Promise<void> {
    const { exchange, share } = visit;
    const [name, method] = split(path);
    const verbs = path === 'watch' ? ['GET', 'POST'] : [method === undefined ? 'GET' : 'POST'];
    if (!verbs.includes(exchange.method)) {
      exchange.setHeader('allow', verbs.join(', '));
      throw new Problem('wrong-verb', `use ${verbs.join(' or ')} for ${quoted(path)}`);
    }
    if (path === 'watch') return this.#streams.serve(visit);
    share.take('calls', 1);
    const [key, second] = valuesIn(exchange.query, 'key');
    if (second !== undefined) throw new Problem('bad-request', 'give one key');
    const text = await (method === undefined ? this.#read(visit, name, key) : this.#call(visit, name, method, key));
    exchange.answer(text);
    if (text !== undefined && text.length > requestBytes) this.#awaitReader(visit, text.length);
  }

  /** A large answer counts until its client has read it. */
  #awaitReader({ exchange, share }: Visit, bytes: number): void {
    share.take('bytes', bytes);
    const cancel = this.env.after(this.settings.limits.streamMillis, () => exchange.destroy());
    exchange.onClose(cancel);
  }

  #watchable(name: string): Exposure {
    const exposure = this.settings.exposures.get(name);
    if (!exposure?.rules.watch) throw new Problem('not-found', `${quoted(name)} cannot be read or watched`);
    return exposure;
  }

  async #read({ user }: Visit, name: string, given: string | undefined): Promise<string> {
    const exposure = this.#watchable(name);
    const key = await exposure.admit(user, given);
    return new Promise((resolve, reject) => {
      const cancel = this.env.after(readMillis, () => reject(unavailable()));
      const view = (state: unknown): string | Problem => {
        try {
          return jsonOf(exposure.rules.watch?.(state, user, key));
        } catch (error) {
          return this.#problemOf(error);
        }
      };
      const end = (text: string | Problem): void => (cancel(), text instanceof Problem ? reject(text) : resolve(text));
      void exposure.source.read(key, AsyncResource.bind(view)).then(end, (error: unknown) => {
        this.env.warn('gateway read', `a read of ${name} has failed at the gateway: ${stackOf(thrownOf(error))}`);
        end(unavailable());
      });
    });
  }

  async #call(visit: Visit, name: string, method: string, given: string | undefined): Promise<string | undefined> {
    const { exchange, user, share } = visit;
    const exposure = this.settings.exposures.get(name);
    const rules = exposure?.methods.get(method);
    if (!exposure || !rules) throw new Problem('not-found', `${quoted(name)} has no method ${quoted(method)}`);
    const caller = callerOf(visit);
    const key = await exposure.admit(user, given, rules);
    const sent = await arrayIn(exchange, this.settings.limits, share);
    // a schema may add a time or a random id
    const fingerprint = method + JSON.stringify(sent);
    const args = await validated(rules.input, sent);
    const result = await exposure.call(key, method, args, { ...caller, fingerprint }).catch((error: unknown) => {
      throw (
        problemOfCall(error, rules.errors) ??
        this.#problemOf(error, `${name}.${method}`, error instanceof CallFailed && error.mayHaveTakenEffect)
      );
    });
    try {
      return result === undefined ? undefined : jsonOf(result);
    } catch (error) {
      throw this.#problemOf(error, `the result of ${name}.${method}`, true);
    }
  }

  /** An error that the program has not listed goes to the log alone. */
  readonly #problemOf = (error: unknown, where = 'a request', mayHaveTakenEffect = false): Problem => {
    if (Problem.is(error)) return error;
    this.env.error('gateway', `${where} has failed at the gateway: ${stackOf(thrownOf(error))}`);
    return new Problem('failed', "the server's log has the cause", { mayHaveTakenEffect });
  };
}

/** Whose call a request is, and what it has to do with earlier ones. */
function callerOf(visit: Visit): Caller {
  const { exchange, user } = visit;
  const idempotencyKey = idempotencyKeyIn(exchange.header('idempotency-key'));
  const [serial = idempotencyKey] = valuesIn(exchange.query, 'serial');
  const [author = visit.tag] = valuesIn(exchange.query, 'call-by');
  const isByHeaders = author === 'headers' && !exchange.header('cookie');
  // the client may be wrong about the author, and then this user's receipt shows it
  const onlyRecalls = author !== visit.tag && !isByHeaders && user !== everybody;
  if (onlyRecalls && idempotencyKey === undefined) throw otherUser();
  const isRepetition = exchange.header('idempotency-repeated') !== undefined;
  return { user, idempotencyKey, serial, onlyRecalls, isRepetition };
}
