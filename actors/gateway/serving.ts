/** Serves a request, whichever framework has passed it on. See docs/wire.md. */
import { AsyncResource } from 'node:async_hooks';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Environment } from '../index.js';
import { type Caller, CallFailed, type User } from '../objects/index.js';
import { invalid } from '../common/checks.js';
import { stackOf, thrownOf } from '../common/thrown.js';
import { Scope } from '../common/async-context.js';
import { Budget, type Limits, Share } from './budget.js';
import { type Exposure, readMillis } from './exposing.js';
import { Feed } from './feeds.js';
import { arrayIn, idempotencyKeyIn, validated, valuesIn } from './input.js';
import { checkSite } from './origins.js';
import { jsonOf } from './json.js';
import { answer } from './output.js';
import { otherUser, Problem, problemOfCall, quoted, unavailable } from './problem.js';
import { Stream } from './stream.js';
import type { GatewayOptions } from './types.js';
import { tagOf, tellTag } from './user-tag.js';

/** What a request and a subscription count towards `limits.bytesMax`. */
const weights = { request: 12 * 1024, subscription: 1024 };

const everybody: User = Object.freeze({ id: '' });

/** The checked options. */
export interface Settings extends Pick<GatewayOptions<unknown, unknown>, 'authenticate' | 'name'> {
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly origins: readonly string[];
  readonly limits: Limits;
}

/** A request whose user is known. */
interface Visit {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: string;
  readonly user: User;
  readonly tag: string;
  readonly share: Share;
}

/** The running part of a gateway. */
export class Server {
  readonly #budget: Budget;
  readonly #feeds = new Map<string, Feed>();
  readonly #streams = new Set<Stream>();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(
    private readonly env: Environment,
    private readonly settings: Settings,
  ) {
    this.#budget = new Budget(settings.limits);
  }

  /** `path` lies below the gateway's base, and `given` is the framework's request. Never throws. */
  serve(request: IncomingMessage, response: ServerResponse, path: string, query: string, given: unknown): void {
    // what `authenticate` stores with `enterWith` must not stay with the connection, which a proxy shares among users
    new Scope('nact-groups')
      .runInAsyncScope(() => this.#serve(request, response, path, query, given))
      .catch((error: unknown) => {
        this.#problemOf(error, 'an answer');
        response.destroy();
      });
  }

  async #serve(request: IncomingMessage, response: ServerResponse, path: string, query: string, given: unknown) {
    let share: Share | undefined;
    try {
      checkSite(request, response, this.settings.origins);
      if (request.method === 'OPTIONS') return answer(response, undefined);
      // also a gateway that is cut off names the user, so that a client's first call can go on elsewhere
      const asksForUser = path === 'watch' && query === 'user';
      // the response of a pipelined request would never close if its connection ended before its turn
      if (!(this.#isAble || asksForUser) || !response.socket) throw unavailable();
      const user = await this.#userOf(given);
      const tag = tagOf(user);
      tellTag(response, tag);
      if (asksForUser) return answer(response, undefined);
      share = new Share(this.#budget, user === everybody ? request.socket : user.id);
      share.take('bytes', weights.request);
      await this.#route({ request, response, query, user, tag, share }, path);
    } catch (error) {
      const problem = this.#problemOf(error);
      if (response.headersSent) response.destroy();
      else answer(response, problem);
    } finally {
      if (response.closed || request.socket.destroyed) share?.release();
      else if (share) response.on('close', share.release.bind(share));
    }
  }

  /** See `Gateway.close`. */
  close(): void {
    this.#isClosed = true;
    this.#poll();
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
    const { request, response, share } = visit;
    const [name, method] = split(path);
    const verbs = path === 'watch' ? ['GET', 'POST'] : [method === undefined ? 'GET' : 'POST'];
    if (!verbs.includes(request.method ?? '')) {
      response.setHeader('allow', verbs.join(', '));
      throw new Problem('wrong-verb', `use ${verbs.join(' or ')} for ${quoted(path)}`);
    }
    if (path === 'watch') return this.#stream(visit);
    share.take('calls', 1);
    const [key, second] = valuesIn(visit.query, 'key');
    if (second !== undefined) throw new Problem('bad-request', 'give one key');
    const text = await (method === undefined ? this.#read(visit, name, key) : this.#call(visit, name, method, key));
    answer(response, text);
    if (text !== undefined && text.length > weights.request) this.#awaitReader(visit, text.length);
  }

  /** A large answer counts until its client has read it. */
  #awaitReader({ response, share }: Visit, bytes: number): void {
    share.take('bytes', bytes);
    const cancel = this.env.after(this.settings.limits.streamMillis, () => response.destroy());
    response.once('close', cancel);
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
    const { request, user, share } = visit;
    const exposure = this.settings.exposures.get(name);
    const rules = exposure?.methods.get(method);
    if (!exposure || !rules) throw new Problem('not-found', `${quoted(name)} has no method ${quoted(method)}`);
    const caller = callerOf(visit);
    const key = await exposure.admit(user, given, rules);
    const sent = await arrayIn(request, this.settings.limits, share);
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

  async #stream({ request, response, query, user, share }: Visit): Promise<void> {
    const { limits, name: server } = this.settings;
    // streams that have begun together end apart
    const endAt = performance.now() + Math.max(0, limits.streamMillis * (1 - Math.random() / 4) - this.#pollMillis);
    const given = request.method === 'GET' ? valuesIn(query, 'watch') : await arrayIn(request, limits, share);
    if (given.length === 0 || given.some((each) => typeof each !== 'string'))
      throw new Problem('bad-request', 'name what to watch, such as ?watch=auctions/vase');
    const paths = [...new Set(given as string[])];
    const { subscriptionsMax } = limits;
    if (paths.length > subscriptionsMax)
      throw new Problem('too-many', `a client may have ${subscriptionsMax} subscriptions`, { subscriptionsMax });
    share.take('subscriptions', paths.length);
    share.take('bytes', paths.length * weights.subscription);
    const admitted = await Promise.allSettled(paths.map((path) => this.#admit(user, path)));
    if (!this.#isAble) throw unavailable();
    if (request.socket.destroyed) return;
    const stream = new Stream(response, share, endAt, this.#problemOf, server);
    response.on('close', () => (this.#streams.delete(stream), stream.end()));
    this.#streams.add(stream);
    this.#timer ??= setInterval(() => this.#poll(), this.#pollMillis).unref();
    for (const [index, each] of admitted.entries()) {
      if (each.status === 'fulfilled') stream.subscribe(each.value, user);
      else stream.refuse(paths[index] as string, each.reason);
    }
  }

  /** Resolves with a function that finds or begins the feed of a path. */
  async #admit(user: User, path: string): Promise<() => Feed> {
    const [name, given] = split(path);
    const exposure = this.#watchable(name);
    const key = await exposure.admit(user, given);
    return () => {
      const feed = this.#feeds.get(path) ?? new Feed(exposure, path, key, () => this.#feeds.delete(path));
      this.#feeds.set(path, feed);
      return feed;
    };
  }

  get #pollMillis(): number {
    return Math.min(250, this.settings.limits.streamMillis / 4);
  }

  /** A gateway that is cut off would show old states, so it sends its clients away. */
  #poll(): void {
    const [now, isAble] = [performance.now(), this.#isAble];
    for (const stream of this.#streams) {
      if (!isAble) stream.end();
      stream.poll(now);
    }
    if (this.#streams.size === 0) this.#timer = void clearInterval(this.#timer);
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
  const { request, query, user } = visit;
  const idempotencyKey = idempotencyKeyIn(request.headers['idempotency-key']);
  const [serial = idempotencyKey] = valuesIn(query, 'serial');
  const [author = visit.tag] = valuesIn(query, 'call-by');
  const isByHeaders = author === 'headers' && !request.headers.cookie;
  // the client may be wrong about the author, and then this user's receipt shows it
  const onlyRecalls = author !== visit.tag && !isByHeaders && user !== everybody;
  if (onlyRecalls && idempotencyKey === undefined) throw otherUser();
  return { user, idempotencyKey, serial, onlyRecalls, isRepetition: 'idempotency-repeated' in request.headers };
}

/** The parts before and after the first slash. */
export function split(path: string): [first: string, rest?: string] {
  const slash = path.indexOf('/');
  return slash < 0 ? [path] : [path.slice(0, slash), path.slice(slash + 1)];
}
