/**
 * Runs the actions of a method's steps, and ends a run whose steps a later run could not replay.
 *
 * A later run skips the action, so that must change nothing of the object. And a step has no arguments, so steps of one
 * name are known only by their order. That is fixed if each follows the last on one branch of the code, as in a loop.
 */
import { AsyncResource } from 'node:async_hooks';
import { InvalidOption } from '../../index.js';
import { checkFunction, checkName } from '../../common/checks.js';
import { errorAnswer, resultAnswer } from '../answer.js';
import { must } from '../assert.js';
import { weightOf } from '../replica/records.js';
import { isSame, type Run, type Scope, scopes, type Step, type StepOutcome, type Trail } from './run.js';

function includes(trail: Trail | undefined, step: Trail): boolean {
  while (trail && trail !== step) trail = trail.earlier;
  return trail !== undefined;
}

/** The steps of one run. */
export class Steps {
  /** The last step of each name, unless it has thrown: any branch may retry that. */
  readonly #last = new Map<string, Trail>();

  constructor(private readonly run: Run) {}

  /** True if the running code is the action of a step. */
  get isActing(): boolean {
    return this.#scope?.step?.phase === 'open';
  }

  /** See `ObjectContext.step`. */
  async begin(name: string, action: (id: string) => unknown): Promise<unknown> {
    checkName("a step's name", name);
    checkFunction(`the action of the step '${name}'`, action);
    const scope = this.#scope;
    const last = this.#last.get(name);
    if (scope?.step)
      this.#refuse(`has the step '${name}' inside the step '${scope.step.name}': put one after the other`);
    if (last && !includes(scope?.trail, last)) {
      const remedy = `give each its own name, such as \`${name} \${item}\``;
      this.#refuse(`has steps named '${name}' whose order may differ in a later run: ${remedy}`);
    }
    if (!this.run.isOpen) throw this.run.refusal();
    const trail = { earlier: scope?.trail };
    this.#last.set(name, trail);
    // whatever the caller goes on to do inherits this, and no branch that has begun before does
    if (scope) scopes.enterWith({ run: this.run, trail });
    const act = AsyncResource.bind((id: string) => this.#act({ name, phase: 'open' }, () => action(id)));
    try {
      return await this.run.innerCalls().step(name, act);
    } catch (error) {
      if (this.#last.get(name) === trail) this.#last.delete(name);
      throw error;
    }
  }

  /** The acting step's own copy of the state. */
  state(): unknown {
    const { runner, code, key, state } = this.run;
    const step = must(this.#scope?.step, 'only an action asks for its state');
    if (!step.copy) {
      const stored = runner.kind.stored(code, state);
      step.copy = { stored, state: runner.kind.stateIn(stored, key, code) };
    }
    return step.copy.state;
  }

  /** Ends the run because an action has changed its object. */
  refuseChange(): void {
    const remedy = 'return a value from the step, and use it afterwards';
    this.#refuse(`changes its state or context inside ctx.step, and a later run would skip that change: ${remedy}`);
  }

  get #scope(): Scope | undefined {
    const scope = scopes.getStore();
    return scope?.run === this.run ? scope : undefined;
  }

  #refuse(what: string): void {
    this.run.abort(new InvalidOption(`${this.run.title} ${what}`));
  }

  async #act(step: Step, action: () => unknown): Promise<StepOutcome> {
    const { run } = this;
    const { kind } = run.runner;
    let hasReturned = false;
    try {
      const result = await scopes.run({ run, step }, action);
      hasReturned = true;
      const answer = resultAnswer(kind.env.codec, result);
      kind.checkSize(run.key, "a step's result", weightOf(answer));
      return { answer, hasReturned };
    } catch (error) {
      return { answer: errorAnswer(kind.env.codec, error), hasReturned };
    } finally {
      step.phase = hasReturned ? 'returned' : 'thrown';
      if (run.isOpen && this.#hasChanged(step)) this.refuseChange();
    }
  }

  #hasChanged({ copy }: Step): boolean {
    const { runner, code } = this.run;
    try {
      return copy !== undefined && !isSame(copy.stored, runner.kind.stored(code, copy.state));
    } catch {
      return true;
    }
  }
}
