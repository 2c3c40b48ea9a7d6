/** Gives the run of a method a stopwatch, and a span if its caller has one. */
import type { LayerPort } from '../sharding/index.js';
import { type Packed, unpack } from '../common/packing.js';
import type { Thrown } from '../common/thrown.js';
import { errorOf } from './errors.js';
import type { Outcome, Run } from './run.js';

/** As `Run.begin`. */
export function beginObserved(
  port: LayerPort,
  run: Run,
  stored: Packed | undefined,
  call: Packed,
): Outcome | Promise<Outcome> {
  const { codec } = run.runner.kind.env;
  const { trace } = run.origin;
  const span = trace && port.span((unpack(codec, call) as [string])[0], trace);
  const end = (outcome: Outcome): Outcome => {
    const { answer } = outcome;
    port.timeRun(run, true);
    span?.end(answer[0] === 'error' ? errorOf(unpack(codec, answer[1]) as Thrown) : undefined);
    return outcome;
  };
  const outcome = span ? span.within(() => run.begin(stored, call)) : run.begin(stored, call);
  if (!(outcome instanceof Promise)) return end(outcome);
  port.timeRun(run, false);
  return outcome.then(end);
}
