/** What a method of a ref does. That depends on who calls it: ordinary code, a run, or code that has outlived its run. */
import { InvalidOption, NotEncodable } from '../../groups/api/index.js';
import { pack, type Packed, sizeOf } from '../../storage/codec/packed.js';
import { plainUser } from '../client/plain-user.js';
import { ProgressReader } from '../client/progress-reader.js';
import type { ShardClient } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import { errorIn, unwrap } from '../model/answer.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import {
  addressOf,
  causeOf,
  type Chain,
  chainOf,
  digestOf,
  type InnerOrigin,
  isOfLetter,
  type OriginFields,
} from '../model/origin.js';
import { serialIn } from '../model/serial.js';
import type { Caller, User } from '../model/types.js';
import { type Run, type Scope, scopes } from './run.js';

/** A call as its caller has made it. */
interface Call {
  readonly client: ShardClient;
  readonly key: string;
  readonly method: string;
  readonly call: Packed;
  readonly caller: Caller | undefined;
  readonly trace: Uint8Array | undefined;
}

/** The scope that the running code's calls belong to. Undefined if they are ordinary calls. */
export function scopeOfCalls(): Scope | undefined {
  const scope = scopes.getStore();
  if (!scope) return undefined;
  const { run, step } = scope;
  // it may still roll back, or run again
  if (run.isAtomic) return scope;
  // no later run repeats what these have left behind
  if (run.phase === 'returned' && !run.inner?.closing) return undefined;
  if (step?.phase === 'returned' && run.phase !== 'aborted') return undefined;
  // a synchronous method has no branches, and only a letter is retried without being asked
  if (run.phase === 'thrown' && !run.isAsync && !isOfLetter(run.origin)) return undefined;
  return scope;
}

/** Refuses a call that a transaction sends as a plain message, which no rollback takes back. See `ShardLayer.checkMessage`. */
export function checkMessage(message: unknown): Error | undefined {
  const run = scopes.getStore()?.run;
  if (!run?.isAtomic || !Array.isArray(message)) return undefined;
  // late code has nobody to catch an error
  if (!run.isOpen) return run.refusal(': use ctx.send, or in a shared connection detached(() => ...)');
  const why = `${run.title} is part of an atomic method, which may run again or roll back`;
  throw new InvalidOption(`${why}: write ctx.send(ref).${String(message[0])}(...), not dispatch, multicast or ask`);
}

/** Calls a method. The promise is also async iterable. Never throws. */
export function callMethod(
  client: ShardClient,
  key: string,
  name: string,
  args: readonly unknown[],
  caller?: Caller,
): Promise<unknown> {
  const method = client.type.names.stored(name);
  const span = client.port.span(method);
  const scope = scopeOfCalls();
  const reader = new ProgressReader(client.type, caller);
  // no journal has the values, so a method that saw them might go another way in its next run
  if (scope) reader.miss();
  let result: Promise<unknown>;
  try {
    const call = { client, key, method, call: packCall(client, key, method, args), caller, trace: span?.context };
    if (!scope) result = callPlainly(call, reader);
    else result = scope.run.isOpen && !scope.step ? callFromRun(call, scope.run) : callAsStray(call, scope);
  } catch (error) {
    result = Promise.resolve().then(() => {
      throw error;
    });
  }
  if (span) {
    result = result.then(
      (value) => {
        span.end();
        return value;
      },
      (error: unknown) => {
        span.end(error);
        throw error;
      },
    );
  }
  return reader.attachTo(scope?.run.give(result, () => `its call of ${client.type.title(key)}.${name}`) ?? result);
}

function packCall({ env, type }: ShardClient, key: string, method: string, args: readonly unknown[]): Packed {
  if (env.isApplying()) {
    const remedy = `write ctx.send(ref, ['${method}', ...args])`;
    throw new CallFailed('unavailable', `each replica would call ${type.title(key)}: ${remedy}`);
  }
  const call = pack(env.codec, [method, ...args]);
  type.checkSize(key, 'the arguments', sizeOf(call));
  return call;
}

function packFields({ client: { env, type }, key, call }: Call, origin: OriginFields): Packed {
  let packed: Packed;
  try {
    packed = pack(env.codec, origin);
  } catch (error) {
    if (!(error instanceof NotEncodable)) throw error;
    packed = pack(env.codec, { ...origin, user: plainUser(type, origin.user) });
  }
  type.checkSize(key, 'the arguments and the user', sizeOf(call) + sizeOf(packed));
  return packed;
}

function callPlainly(made: Call, reader?: ProgressReader): Promise<unknown> {
  const { client, key, call, caller, trace } = made;
  const origin = caller && packFields(made, originFor(caller, client.type, key));
  return new Promise((resolve, reject) => {
    const settle = ({ answer, progressEnd }: Reply): void => {
      const error = errorIn(client.env.codec, answer, client.type.errors);
      if (error) return reject(error);
      reader?.complete(progressEnd);
      resolve(unwrap(client.env.codec, answer));
    };
    client.begin({ key, call, origin, trace, reader }, settle, reject);
  });
}

/** The origin of a call by `callAs`. */
function originFor(caller: Caller, { name, env, limits }: ObjectType, key: string): OriginFields {
  const { user, idempotencyKey, fingerprint, isRepetition, onlyRecalls } = caller;
  if (idempotencyKey === undefined) return { user };
  const serial = serialIn(caller.serial ?? '');
  const origin = {
    user,
    id: digestOf(JSON.stringify([name, key, user?.id, idempotencyKey])),
    digest: typeof fingerprint === 'string' ? digestOf(fingerprint, 12) : undefined,
    attempt: Math.floor(env.now()),
    keep: limits.rememberFor + 2 * limits.timeout,
    owner: user?.id ?? '',
    isRepetition,
  };
  return Object.assign(
    origin,
    onlyRecalls && { onlyRecalls },
    serial && { serial, isKeyChosen: caller.serial !== idempotencyKey },
  );
}

/** The user of a call that a method makes: the one that `callAs` names, or else the method's own. */
export function userFor(caller: Caller | undefined, run: Run | undefined): User | undefined {
  if (caller && 'user' in caller) return caller.user;
  return run?.origin.user;
}

function callFromRun(made: Call, run: Run): Promise<unknown> {
  const { client, key, method, call, caller, trace } = made;
  if (caller?.idempotencyKey !== undefined)
    throw new InvalidOption(`the calls of ${run.title} take effect once already: leave out idempotencyKey`);
  if (run.mode === 'stray') {
    run.hold();
    throw run.refusal();
  }
  const user = plainUser(client.type, userFor(caller, run));
  // a user that cannot travel fails here, before anything is journaled
  if (caller) packFields(made, { user });
  const address = addressOf(client.type.name, key);
  const digest = digestOf(call, 15, 'base64');
  const { id, keep, isFirst } = run.origin;
  const { attempt, root, owner, isRepetition } = causeOf(run.origin);
  const origin: InnerOrigin = {
    kind: 'inner',
    id,
    keep: keep + run.runner.type.limits.timeLimit + 2 * client.type.limits.timeout,
    isFirst,
    digest,
    attempt,
    user,
    root,
    ...(owner !== undefined && { owner, isRepetition }),
    chain: chainTo(made, address, run),
  };
  return run.innerCalls().call({ client, key, address, method, call, origin, trace, namedUser: caller?.user?.id });
}

/** The objects that wait for a call of this run. Throws if its target is among them. */
function chainTo({ client, key, method }: Call, address: string, run: Run): Chain {
  const chain = [...chainOf(run.origin), [addressOf(run.runner.type.name, run.key), run.title] as const];
  const first = chain.findIndex(([each]) => each === address);
  if (first < 0) return chain;
  const members = [...chain.slice(first).map(([, title]) => title), `${client.type.title(key)}.${method}`];
  throw new CallFailed('cycle', `these would wait for each other: ${members.join(' > ')}; make one a ctx.send`);
}

/**
 * The caller may be a step or a branch of a failed method, whose effect the next run would repeat. Or it may be a batcher
 * that the method has only woken. Nothing tells them apart, so the call may read but not write.
 */
async function callAsStray(made: Call, { run, step }: Scope): Promise<unknown> {
  const { client, key, method, call, caller, trace } = made;
  if (run.phase === 'returned') await run.inner?.closing;
  if (run.phase === 'returned' && !run.isAtomic) return callPlainly(made);
  if (run.mode !== 'stray') {
    const origin = packFields(made, { user: userFor(caller, run.isOpen ? run : undefined), mode: 'stray' });
    const reply = await client.request({ key, call, origin, trace });
    if (!(reply instanceof CallFailed) && reply.verdict !== 'held')
      return unwrap(client.env.codec, reply.answer, client.type.errors);
  }
  const remedy =
    "if a shared connection makes that call, wrap it in detached(() => ...) from 'nact-groups/objects'; if a shared queue makes it for another method, queue AsyncResource.bind(task)";
  const target = `${client.type.title(key)}.${method}`;
  const inStep = `the step '${step?.name ?? ''}' of ${run.title} may run twice, so it may not call ${target}`;
  const refusal = run.isOpen
    ? run.guard(new InvalidOption(`${inStep}: make the call outside of the step; ${remedy}`))
    : run.refusal(`. So code that it has set off may not call ${target}: await that code; ${remedy}`);
  if (step) step.refusal = refusal;
  // each takeover stops methods in this way; only what outlasts their time is likely to be shared
  const isRoutine = (run.phase === 'aborted' || run.phase === 'held') && run.timeLimit.left >= 0;
  if (!isRoutine) client.env.warn(`stray ${client.type.name}`, refusal.message);
  throw refusal;
}
