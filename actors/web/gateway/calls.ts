/** Serves calls and reads. */
import { AsyncResource } from 'node:async_hooks';
import type { Environment } from '../../groups/api/index.js';
import { type Caller, CallFailed } from '../../objects/index.js';
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import type { Limits } from './budget.js';
import type { ChangeWarner } from './changed-values.js';
import type { Outcome, Visit } from './exchange.js';
import { type Exposure, readMillis } from './exposing.js';
import { addressedIn, idempotencyKeyIn, validated, valuesIn } from './input.js';
import { jsonOf } from './json.js';
import type { LookUps } from './look-ups.js';
import { otherUser, Problem, problemOfCall, quoted, unavailable } from './problem.js';
import { admitQuery } from './queries/admission.js';
import { refusalOf } from './refusals.js';
import { Reply } from './reply.js';
import { everybody } from './user-tag.js';

/** What calls need of their gateway. */
export interface CallsServices {
  readonly env: Environment;
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly limits: Limits;
  readonly lookUps: LookUps;
  /** Logs an error that no client may see. */
  readonly problemOf: (error: unknown, where?: string, mayHaveTakenEffect?: boolean) => Problem;
  readonly onChangedIn: ChangeWarner;
}

/** The calls and reads of one gateway. */
export class Calls {
  constructor(private readonly services: CallsServices) {}

  /** Answers a call, or without a method a read. It resolves when the method has ended, even if the client has left. */
  async serve(visit: Visit, name: string, method: string | undefined): Promise<void> {
    const reply = new Reply(visit, this.services, method !== undefined);
    const outcome = method === undefined ? this.#read(visit, reply, name) : this.#call(visit, reply, name, method);
    reply.end(await outcome.catch(this.services.problemOf));
  }

  /** Answers with one page of a named query. */
  async serveQuery(visit: Visit, name: string): Promise<void> {
    const reply = new Reply(visit, this.services, false);
    reply.end(await this.#query(visit, reply, name).catch(this.services.problemOf));
  }

  async #query(visit: Visit, reply: Reply, name: string): Promise<Outcome> {
    const { exchange, user } = visit;
    const { lookUps, limits } = this.services;
    const { key, args } = await addressedIn(visit, limits);
    const query = await lookUps.time(exchange, admitQuery(this.services, { user, name, key, args: await args() }));
    reply.expect();
    return lookUps.time(exchange, query.read()).catch((error: unknown) => {
      throw query.problemOf(error) ?? error;
    });
  }

  async #read(visit: Visit, reply: Reply, name: string): Promise<Outcome> {
    const { env, exposures, limits, problemOf, onChangedIn } = this.services;
    const exposure = exposures.get(name);
    if (!exposure?.rules.watch) throw new Problem('not-found', `${quoted(name)} cannot be read or watched`);
    const addressed = await addressedIn(visit, limits);
    const key = await this.services.lookUps.time(visit.exchange, exposure.admit(visit.user, addressed.key));
    reply.expect();
    return new Promise((resolve) => {
      const cancel = env.after(readMillis, () => resolve(unavailable()));
      const view = (state: unknown): Outcome => {
        try {
          return jsonOf(exposure.viewOf(state, visit.user, key), onChangedIn(name));
        } catch (error) {
          return problemOf(error);
        }
      };
      const end = (outcome: Outcome): void => (cancel(), resolve(outcome));
      void exposure.source.read(key, AsyncResource.bind(view)).then(end, (error: unknown) => {
        const title = exposure.titleOf(key, '', visit.user) ?? name;
        env.warn('gateway read', `a read of ${title} has failed at the gateway: ${stackOf(thrownOf(error))}`);
        end(unavailable());
      });
    });
  }

  async #call(visit: Visit, reply: Reply, name: string, asked: string): Promise<Outcome> {
    const { exposures, limits, problemOf, onChangedIn } = this.services;
    const exposure = exposures.get(name);
    const names = exposure?.names;
    // a page may be older than the renaming of its method
    const method = exposure?.methods.has(asked) ? asked : (names?.present(asked) ?? asked);
    const rules = exposure?.methods.get(method);
    if (!exposure || !rules) throw new Problem('not-found', `${quoted(name)} has no method ${quoted(asked)}`);
    const where = `${name}.${method}`;
    const caller = callerOf(visit);
    const addressed = await addressedIn(visit, limits, onChangedIn(where));
    const admission = exposure.admit(visit.user, addressed.key, rules);
    const mayHang = exposure.rules.allow !== undefined || rules.allow !== undefined;
    const key = await (mayHang ? this.services.lookUps.time(visit.exchange, admission) : admission);
    const sent = await addressed.args();
    // a server drops the body of a request that has its answer, which would look like a call without arguments
    if (visit.exchange.isAnswered) throw unavailable();
    reply.expect();
    // a schema may add a time or a random id
    const fingerprint = (names?.stored(method) ?? method) + JSON.stringify(sent);
    const args = await validated(rules.input, sent);
    const title = (): string => exposure.titleOf(key, method, visit.user) ?? where;
    const progress = reply.mayStream && this.#progressTo(reply, visit, where, title);
    const result = await exposure
      .call(key, method, args, Object.assign(caller, progress, { fingerprint }))
      .catch((error: unknown) => {
        if (error instanceof CallFailed)
          throw problemOfCall(error) ?? problemOf(error, title(), error.mayHaveTakenEffect);
        throw refusalOf(exposure.objectAt(key), error, exposure.errorsOf(rules)) ?? problemOf(error, title());
      });
    try {
      return result === undefined ? undefined : jsonOf(result, onChangedIn(where));
    } catch (error) {
      return problemOf(error, `the result of ${title()}`, true);
    }
  }

  #progressTo(reply: Reply, { exchange }: Visit, where: string, title: () => string): Caller {
    return {
      progressAfter: valuesIn(exchange.query, 'after')[0],
      onProgress: (item, cursor) => {
        if (item.kind !== 'value') return reply.mark(item.kind, cursor);
        try {
          reply.value(jsonOf(item.value, this.services.onChangedIn(where)), cursor);
        } catch (error) {
          this.services.problemOf(error, `the progress of ${title()}`);
          reply.mark('gap', cursor);
        }
      },
    };
  }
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
