/**
 * Runs the actions of a method's steps (rule I6). A later run gets a step's result in place of its action, which is right
 * only if it is the same step, with the same inputs, and the action has done nothing but act outside.
 *
 * - A step is known by its name. Steps of one name are numbered only if each follows the last on one branch of the code.
 *   A `yield` loses the async context that tells the branch, so the code behind it follows all steps that have begun.
 * - Its inputs are the fields of the state that its action reads, and the collections if it reads any row.
 * - An action that changes an object, or whose result cannot be kept, ends the run. No `catch` gets that error: it would
 *   take the step for one that has done nothing.
 */
import { InvalidOption } from '../../groups/api/index.js';
import { checkFunction, checkName } from '../../groups/errors/checks.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { type Answer, errorAnswer, resultAnswer } from '../model/answer.js';
import { must } from '../model/assert.js';
import { digestOf } from '../model/origin.js';
import type { Footprint } from '../replica/records/journals.js';
import { weightOf } from '../replica/records/shard.js';
import { hasSameInputs, StateWatch } from './footprint.js';
import type { StepOutcome } from './inner-calls.js';
import { isStream } from './pump.js';
import { type Run, type Scope, scopes, type Step, type Trail } from './run.js';

const useResult = 'return a value from the step, and use it afterwards';

function includes(trail: Trail | undefined, step: Trail): boolean {
  while (trail && trail !== step) trail = trail.earlier;
  return trail !== undefined;
}

/** The steps of one run. */
export class Steps {
  /** The last step of each name. */
  readonly #last = new Map<string, Trail>();
  /** The names of steps that took effect under another state. A loop over that state may number them otherwise now. */
  readonly #ofOtherState = new Set<string>();
  /** The footprint of a step that has not run yet. */
  readonly #blank: Footprint;

  constructor(private readonly run: Run) {
    const state = digestOf(must(run.copy.before, 'a run with a step has begun'), 12) + run.revision;
    this.#blank = { state, inputs: new Map() };
  }

  /** The step whose action is the running code. */
  get acting(): Step | undefined {
    const step = this.#scope?.step;
    return step?.phase === 'open' ? step : undefined;
  }

  /** See `ObjectContext.step`. */
  async begin(name: string, action: (id: string) => unknown): Promise<unknown> {
    checkName("a step's name", name);
    checkFunction(`the action of the step '${name}'`, action);
    const scope = this.#scope;
    const last = this.#last.get(name);
    if (scope?.step)
      this.#refuse(`has the step '${name}' inside the step '${scope.step.name}': put one after the other`);
    if (last && last.resumes >= (scope?.resumes ?? 0) && !includes(scope?.trail, last)) {
      const remedy = `give each its own name, such as \`${name} \${item}\``;
      this.#refuse(`has steps named '${name}' whose order may differ in a later run: ${remedy}`);
    }
    if (!this.run.isOpen) throw this.run.refusal();
    const trail = { earlier: scope?.trail, resumes: this.run.resumes };
    this.#last.set(name, trail);
    // whatever the caller goes on to do inherits this, and no branch that has begun before does
    if (scope) scopes.enterWith({ ...scope, trail });
    const watch = new StateWatch(this.run);
    return this.run.innerCalls().step({
      name,
      blank: this.#blank,
      act: (id) => this.#act(name, watch, () => action(id)),
      objectionTo: (recorded) => this.#objectionTo(name, recorded),
    });
  }

  /** Ends the run because an action has changed its object. */
  refuseChange(): void {
    this.#refuse(`changes its state or context inside ctx.step, and a later run would skip that change: ${useResult}`);
  }

  get #scope(): Scope | undefined {
    const scope = scopes.getStore();
    return scope?.run === this.run ? scope : undefined;
  }

  #refuse(what: string): void {
    if (this.run.isOpen) this.run.abort(new InvalidOption(`${this.run.title} ${what}`));
  }

  #objectionTo(name: string, recorded: Footprint | undefined): string | undefined {
    if (this.#ofOtherState.has(name))
      return `has several steps named '${name}', and its state has changed since the first ran: give each its own name`;
    if (!recorded || recorded.state === this.#blank.state) return undefined;
    const changed = `has run the step '${name}' on a state that another call has changed since`;
    if (!hasSameInputs(this.run, recorded)) return `${changed}: pass what the step needs as arguments of the method`;
    this.#ofOtherState.add(name);
    this.#warn(
      'old step',
      `${changed}, and goes on with its result. If that depends on the state, put the values into its name`,
    );
    return undefined;
  }

  #warn(topic: string, what: string): void {
    this.run.runner.warn(topic, `${this.run.titleWithUser} ${what}`);
  }

  async #act(name: string, watch: StateWatch, action: () => unknown): Promise<StepOutcome> {
    const { run } = this;
    const step: Step = { name, phase: 'open', state: () => watch.state(), readsRows: () => watch.noteRows() };
    let answer: Answer;
    try {
      const result = await scopes.run({ run, step }, action);
      step.phase = 'returned';
      if (isStream(result))
        this.#refuse(`has the step '${name}', which returns a stream: read that in the action of ctx.stream`);
      answer = resultAnswer(run.runner.type.env.codec, result);
      run.runner.type.checkSize(run.key, "a step's result", weightOf(answer));
    } catch (error) {
      if (step.phase === 'open') step.phase = 'thrown';
      else
        this.#refuse(`has run the step '${name}', but cannot keep its result: return plain data. ${summaryOf(error)}`);
      if (step.refusal && run.isOpen) run.abort(step.refusal);
      answer = errorAnswer(run.runner.type.env.codec, error, run.runner.type.errors);
    }
    if (watch.hasChangedCopy()) this.refuseChange();
    if (run.isOpen && watch.hasChangedOriginal()) {
      const doubt = "If the step's action has done that, a later run loses the change";
      this.#warn('step', `has changed its state during the step '${name}'. ${doubt}: ${useResult}`);
    }
    // `ctx.signal` may have cut it short, so nobody knows whether it has acted
    if (run.phase === 'aborted' || (run.hasFailed && step.phase === 'thrown')) throw run.refusal();
    const { inputs, revision } = watch;
    const footprint = { ...this.#blank, inputs, ...(revision !== undefined && { revision }) };
    return { answer, hasActed: step.phase === 'returned', footprint };
  }
}
