/** Serves a request, whichever framework has passed it on. See docs/reference/wire.md. */
import type { Environment } from '../../groups/api/index.js';
import type { User } from '../../objects/index.js';
import { invalid } from '../../groups/errors/checks.js';
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import { Scope } from '../../groups/host/runtime/async-context.js';
import { Budget, type Limits, Share } from './budget.js';
import type { Exposure } from './exposing.js';
import { Calls } from './calls.js';
import { changeWarner } from './changed-values.js';
import type { Exchange, Visit } from './exchange.js';
import { hasKeyInBody, split } from './input.js';
import { Failures } from './failures.js';
import { LookUps } from './look-ups.js';
import { checkSite } from './origins.js';
import { Problem, quoted, unavailable } from './problem.js';
import { succeed } from './reloading.js';
import { ridingIfAsked } from './streams/riding-exchange.js';
import { type Admission, Rights } from './streams/rights.js';
import { refuseStream, Streams } from './streams/streams.js';
import type { GatewayOptions } from './types.js';
import { everybody, tagOf, tellTag } from './user-tag.js';

/** What a request counts towards `limits.bytesMax`. */
const requestBytes = 12 * 1024;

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
  readonly #rights: Rights;
  readonly #calls: Calls;
  #renewEarlier: (() => void) | undefined;
  readonly #lookUps = new LookUps();
  readonly #failures: Failures;
  #isClosed = false;

  constructor(
    private readonly env: Environment,
    private readonly settings: Settings,
  ) {
    this.#budget = new Budget(settings.limits);
    this.#failures = new Failures(
      env,
      Array.from(settings.exposures.values(), ({ target }) => target),
    );
    const host = {
      ...settings,
      env,
      isAble: () => this.#isAble,
      lookUps: this.#lookUps,
      problemOf: this.#problemOf,
      onChangedIn: changeWarner(env),
    };
    this.#calls = new Calls(host);
    this.#streams = new Streams(host, this.#budget);
    this.#rights = new Rights(env, (userId) => this.#streams.renew(userId));
    this.#renewEarlier = succeed(env, this.#streams);
    this.#renewEarlier?.();
  }

  /** See `Mounted.serve`. */
  serve(exchange: Exchange, path: string, given: readonly unknown[]): void {
    // pages may have come back to an earlier gateway while the module of this one was still loading
    this.#renewEarlier?.();
    this.#renewEarlier = undefined;
    // what `authenticate` stores with `enterWith` must not stay with the connection, which a proxy shares among users
    new Scope('nact-groups')
      .runInAsyncScope(() => this.#serve(path === 'watch' ? exchange : ridingIfAsked(this.env, exchange), path, given))
      .catch((error: unknown) => {
        this.#problemOf(error, 'an answer');
        exchange.destroy();
      });
  }

  async #serve(exchange: Exchange, path: string, given: readonly unknown[]) {
    let admission: Admission | undefined;
    let share: Share | undefined;
    try {
      checkSite(exchange, this.settings.origins);
      if (exchange.method === 'OPTIONS') return exchange.answer(undefined);
      if (path === 'watch' && /^failed=?$/.test(exchange.query))
        return exchange.answer(String(this.#failures.areRecent));
      // also a gateway that is cut off names the user, so that a client's first call can go on elsewhere
      const asksForUser = path === 'watch' && /^user=?$/.test(exchange.query);
      const { connection } = exchange;
      if (!(this.#isAble || asksForUser) || !connection) throw unavailable();
      if (path === 'watch' && !asksForUser) admission = await this.#rights.admit();
      const user = await this.#userOf(exchange, given);
      const tag = tagOf(user);
      tellTag(exchange, tag);
      if (asksForUser) return exchange.answer(undefined);
      share = new Share(this.#budget, user === everybody ? connection : user.id);
      share.take('bytes', requestBytes);
      await this.#route({ exchange, user, tag, share }, path, admission);
    } catch (error) {
      const problem = this.#problemOf(error);
      if (exchange.isAnswered) exchange.destroy();
      else if (path === 'watch') refuseStream(exchange, problem);
      else exchange.answer(problem);
    } finally {
      admission?.end();
      if (share) exchange.onClose(share.release.bind(share));
    }
  }

  /** See `Gateway.close`. */
  close(): void {
    this.#isClosed = true;
    this.#failures.close();
    this.#rights.close();
    this.#streams.poll();
  }

  get #isAble(): boolean {
    const { env } = this;
    return !this.#isClosed && !env.isLeaving() && (!env.isCutOff() || env.isOnlyDelayed());
  }

  async #userOf(exchange: Exchange, given: readonly unknown[]): Promise<User> {
    const { authenticate } = this.settings;
    if (authenticate === 'public') return everybody;
    const user = await this.#lookUps.time(exchange, authenticate(...(given as [unknown])));
    if (user === undefined || user === null) throw new Problem('unauthenticated', 'sign in first');
    if (typeof user.id === 'string' && user.id !== '') return user;
    throw invalid('the id of the user that authenticate returns', 'a string that is not empty', user.id);
  }

  #route(visit: Visit, path: string, admission: Admission | undefined): Promise<void> {
    const { exchange, share } = visit;
    const [name, method] = split(path);
    const verbs = path === 'watch' ? ['GET', 'POST'] : [method === undefined ? 'GET' : 'POST'];
    if (!verbs.includes(exchange.method)) {
      exchange.setHeader('allow', verbs.join(', '));
      throw new Problem('wrong-verb', `use ${verbs.join(' or ')} for ${quoted(path)}`);
    }
    if (admission) return this.#streams.serve(visit, admission);
    share.take('calls', 1);
    if (method === ':presence') return this.#streams.setPresence(visit, name);
    if (method === ':query') return this.#calls.serveQuery(visit, name);
    const isRead = method === 'read' && hasKeyInBody(exchange.query);
    return this.#calls.serve(visit, name, isRead ? undefined : method);
  }

  /** An error that the program has not listed goes to the log alone. */
  readonly #problemOf = (error: unknown, where = 'a request', mayHaveTakenEffect = false): Problem => {
    if (Problem.is(error)) return error;
    this.env.error('gateway', `${where} has failed at the gateway: ${stackOf(thrownOf(error))}`);
    return new Problem('failed', "the server's log has the cause", { mayHaveTakenEffect });
  };
}
