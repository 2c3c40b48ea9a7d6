/**
 * What a method sees of its run.
 *
 * Invariant: once the run has ended, nothing here has an effect or throws. A callback that comes late has nobody to
 * catch its error. Only `objects` and `use` still throw for what the system lacks.
 */
import { InvalidOption } from '../../groups/api/index.js';
import { checkName, checkOptions, invalid, invalidData } from '../../groups/errors/checks.js';
import { type Named, namesOf } from '../model/method-names.js';
import { pack, type Packed } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { assert } from '../model/assert.js';
import { checkDefinition } from '../model/directory.js';
import { nameOf } from '../model/services.js';
import type { ObjectContext } from '../model/types.js';
import type { Control, Effect } from '../replica/records/shard.js';
import { RunCollections } from './collections.js';
import type { Run } from './run.js';
import { Steps } from './steps.js';
import { streamingStep } from './streaming-step.js';
import { type Target, whyFull } from './working-copy.js';

type Context = ObjectContext<unknown, unknown>;

const ignore = (): void => undefined;

/** Gives `post` the name and the arguments of whichever method is called. The target may have newer ones than this process. */
function poster(post: (call: unknown[]) => unknown): never {
  const get = (_: object, name: string | symbol) =>
    typeof name === 'string' && name !== 'then' ? (...args: unknown[]) => void post([name, ...args]) : undefined;
  return new Proxy({}, { get }) as never;
}

function succeeds(find: () => unknown): boolean {
  try {
    find();
    return true;
  } catch {
    return false;
  }
}

/** The context of one run. Its functions are getters, so that a method may take them apart. */
export class RunContext implements Context {
  readonly exists: boolean;
  readonly #run: Run;
  #steps: Steps | undefined;
  #collections: RunCollections | undefined;

  constructor(run: Run) {
    this.#run = run;
    this.exists = run.copy.wasStored;
  }

  /** See `rightsChanged`. */
  static tellGateways(ctx: RunContext, userId: string): void {
    if (ctx.#mayChange()) ctx.#send(ctx.#run.runner.gateways, userId);
  }

  get state(): unknown {
    const run = this.#run;
    if (run.phase === 'returned') this.#warnOfLateUse();
    const step = this.#steps?.acting;
    if (step) return step.state();
    run.noteActivity();
    return run.copy.state;
  }

  set state(state: unknown) {
    this.#mayChange();
    this.#run.noteActivity();
    this.#run.copy.replaceState(state);
  }

  get collections(): Context['collections'] {
    this.#collections ??= new RunCollections(
      this.#run,
      () => this.#mayChange(),
      (promise) => this.#run.give(promise, () => 'a read of its rows'),
    );
    return this.#collections.byName;
  }

  get key(): string {
    return this.#run.key;
  }

  get id(): string {
    return this.#run.useId();
  }

  get user(): Context['user'] {
    return this.#run.origin.user;
  }

  get signal(): AbortSignal {
    return this.#run.signal;
  }

  get objects(): Context['objects'] {
    return (definition) => {
      checkDefinition('the argument of ctx.objects', definition);
      return this.#lookUp(() => this.#run.runner.directory.objectsOf(definition));
    };
  }

  get use(): Context['use'] {
    return (service) => {
      const name = nameOf('the argument of ctx.use', service);
      return this.#lookUp(() => this.#run.runner.directory.serviceOf(name));
    };
  }

  get send(): Context['send'] {
    const { runner, key, code } = this.#run;
    return (given: unknown, ...messages: unknown[]) => {
      if (!this.#mayChange()) return poster(ignore);
      const to = (given === code.methods ? runner.refOf(key) : given) as Target | undefined;
      const [message] = messages;
      if (messages.length > 0)
        return (to?.[whyFull] && Array.isArray(message) ? this.#post(to, message) : this.#send(to, message)) as never;
      if (typeof to?.key !== 'string')
        throw invalidData('the target of ctx.send without a message', "an object's ref, or this", to);
      return poster((call) => this.#mayChange() && this.#post(to, call));
    };
  }

  get after(): Context['after'] {
    const { runner, code } = this.#run;
    return (millis, self, options = {}) => {
      if (!this.#mayChange()) return poster(ignore);
      if (!Number.isFinite(millis))
        throw invalidData('the delay of ctx.after', 'a finite number of milliseconds', millis);
      if (self !== code.methods)
        throw new InvalidOption(
          "ctx.after sets only an object's own timers: write ctx.after(millis, this).method(), in a method that is no arrow function",
        );
      checkOptions('ctx.after', options, ['name', 'every']);
      const { name, every } = options;
      if (name !== undefined || every !== undefined) checkName("a timer's name", name);
      if (every !== undefined && !(Number.isSafeInteger(every) && every > 0))
        throw invalid('every', 'a whole number of milliseconds above 0', every);
      return poster((given) => {
        if (!this.#mayChange()) return;
        const call = runner.type.names.storedCall(given);
        this.#stage({ kind: 'after', at: runner.type.env.now() + millis, call: this.#pack(call), name, every });
      });
    };
  }

  get cancel(): Context['cancel'] {
    return (name) => {
      if (!this.#mayChange()) return;
      checkName("a timer's name", name);
      this.#stage({ kind: 'take', box: 'timers', slot: name });
    };
  }

  get emit(): Context['emit'] {
    return (event) => {
      if (this.#mayChange()) this.#stage({ kind: 'emit', event: this.#pack(event) });
    };
  }

  get remove(): Context['remove'] {
    return () => {
      if (this.#mayChange()) this.#run.copy.remove();
    };
  }

  get confirmed(): Context['confirmed'] {
    return () => this.#beforeAction('ctx.confirmed()', () => this.#run.confirmed());
  }

  get step(): Context['step'] {
    return (name, action) =>
      this.#beforeAction(`the step '${typeof name === 'string' ? name : summaryOf(name)}'`, () => {
        this.#steps ??= new Steps(this.#run);
        return this.#steps.begin(name, action);
      }) as Promise<never>;
  }

  get stream(): Context['stream'] {
    return (name, action) => streamingStep(this.#run, this.step, name, action);
  }

  get afresh(): Context['afresh'] {
    return (error) => {
      this.#run.markAfresh(error);
      return error;
    };
  }

  /** What this process lacks ends the run. */
  #lookUp(find: () => unknown): never {
    try {
      return find() as never;
    } catch (cause) {
      throw this.#run.abortFor({ why: (cause as Error).message, isProvided: () => succeeds(find) });
    }
  }

  /** What leads to an outside action rejects in a probe, and after the end. */
  #beforeAction<Result>(title: string, begin: () => Promise<Result>): Promise<Result> {
    const run = this.#run;
    if (run.isOpen && run.mode) run.hold();
    return run.give(run.isOpen ? begin() : Promise.reject(run.refusal()), () => title);
  }

  /** False if a change can have no effect. */
  #mayChange(): boolean {
    const run = this.#run;
    if (run.phase === 'returned') this.#warnOfLateUse();
    if (run.isOpen && this.#steps?.acting) this.#steps.refuseChange();
    return run.isOpen;
  }

  #warnOfLateUse(): void {
    const { runner, titleWithUser } = this.#run;
    const text = `${titleWithUser} has returned, so its context has no effect any more: await the work that uses it`;
    runner.type.env.warn(`late ${runner.type.name}`, text);
  }

  #post(to: Target & Named, given: unknown[]): void {
    const call = to[namesOf]?.().storedCall(given) ?? given;
    const run = this.#run;
    const source = `${run.runner.type.name}/${run.key}`;
    const trace = run.runner.traceOf?.(String(call[0]));
    this.#send(to, { $object: 'send', source, call, ...(trace && { trace }) } satisfies Control);
    run.copy.addTarget(to);
  }

  #send(to: unknown, given: unknown): void {
    const { group, message } = this.#run.runner.addressOf(to, given);
    this.#stage({ kind: 'send', group, message: this.#pack(message) });
  }

  #pack(value: unknown): Packed {
    return pack(this.#run.runner.type.env.codec, value);
  }

  #stage(effect: Effect): void {
    assert(this.#run.isOpen, 'only an open run stages effects');
    this.#run.copy.add(effect);
  }
}
