/** `ctx.stream`: turns what the action of a step reports into a generator, which the method passes on with `yield*`. */
import { checkFunction } from '../../groups/errors/checks.js';
import { unpack } from '../../storage/codec/packed.js';
import { RecentValues } from '../client/recent-values.js';
import type { ObjectContext } from '../model/types.js';
import type { Run } from './run.js';

/** So much waits for a method that takes the values more slowly than they come. */
const bytesMax = 4 * 1024 * 1024;

/** Begins the step at once, so that it has its place among the steps of its branch. */
export function streamingStep<Value, Result>(
  run: Run,
  step: ObjectContext<unknown>['step'],
  name: string,
  action: (report: (value: Value) => void, id: string) => Result,
): AsyncGenerator<Value, Awaited<Result>> {
  if (run.isOpen) checkFunction('the action of ctx.stream(name, action)', action);
  const values = new RecentValues(bytesMax);
  let hasActed = false;
  let hasEnded = false;
  let wake: (() => void) | undefined;
  const report = (value: Value): void => {
    const packed = hasEnded ? undefined : run.packProgress(value);
    if (packed !== undefined) values.push(packed);
    wake?.();
  };
  const end = (): void => {
    hasEnded = true;
    wake?.();
  };
  const result = step(name, (id) => {
    hasActed = true;
    return action(report, id);
  });
  result.then(end, end);

  async function* reported(): AsyncGenerator<Value, Awaited<Result>> {
    for (let next = 0; next < values.end || !hasEnded;) {
      if (!run.isOpen) throw run.refusal();
      if (next === values.end) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
        continue;
      }
      const value = values.at(next);
      next = values.after(next);
      if (value === undefined) run.report(undefined);
      else yield unpack(run.runner.type.env.codec, value) as Value;
    }
    // the journal has the step's outcome, but not what it has reported
    if (!hasActed) run.report(undefined);
    return await result;
  }
  return reported();
}
