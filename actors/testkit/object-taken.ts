/** The option `taken` of `testObject`: the unique values that other objects are said to have. */
import { checkOptions, invalid } from '../groups/errors/checks.js';
import { gainedBy, shownAt } from '../objects/indexes/unique-values.js';
import { errorAnswer } from '../objects/model/answer.js';
import type { IndexCode } from '../objects/model/index-functions.js';
import { NotUnique } from '../objects/model/not-unique.js';
import { encodeKey, hasNull } from '../objects/model/row-keys.js';
import type { Outcome } from '../objects/run/outcome.js';
import type { Run } from '../objects/run/run.js';

/** Those of one object under test. */
export class TakenValues {
  readonly #positions = new Set<string>();

  /** Throws `InvalidOption`. */
  constructor(unique: readonly IndexCode[], given: object = {}) {
    checkOptions(
      'taken',
      given,
      unique.map(({ name }) => name),
    );
    const lists = new Map<string, unknown>(Object.entries(given));
    for (const { name, start } of unique) {
      const values = lists.get(name) ?? [];
      if (!Array.isArray(values)) throw invalid(`taken.${name}`, 'an array of values', values);
      for (const value of values) {
        const position = start + encodeKey(value, `a value of taken.${name}`, true);
        if (hasNull(position)) throw invalid(`a value of taken.${name}`, 'without null, which claims nothing', value);
        this.#positions.add(position);
      }
    }
  }

  /** The outcome of a run, or its refusal if it gains one of them (rule UQ1). */
  judge(run: Run, outcome: Outcome): Outcome {
    const functions = run.runner.type.indexFunctions.get(run.code.version ?? 0);
    if (!functions || this.#positions.size === 0) return outcome;
    const gained = outcome.effects.flatMap((each) =>
      each.kind === 'state' ? gainedBy(functions, run, each.data) : [],
    );
    const value = gained.find(({ position }) => this.#positions.has(position));
    if (!value) return outcome;
    const error = new NotUnique(value.index.name, shownAt(value.position));
    return { answer: errorAnswer(run.runner.type.env.codec, error), effects: [] };
  }
}
