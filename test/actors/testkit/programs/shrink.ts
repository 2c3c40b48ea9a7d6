/** Generates the program of a seed, and shrinks one that fails. */
import * as fc from 'fast-check';
import { play, type Problem } from './play.js';
import { deployments, programs, type Program, type Step } from './program.js';

/** A failing program with its problems. */
export interface Failure {
  readonly program: Program;
  readonly problems: readonly Problem[];
  /** The log of its nodes. */
  readonly log: readonly string[];
}

/** The program of a seed. It stays the same as long as `program.ts` and fast-check do not change. */
export async function programOf(seed: number, hasVoters = false): Promise<Program> {
  const [program] = await fc.sample(fc.noBias(hasVoters ? deployments : programs), { seed, numRuns: 1 });
  if (program === undefined) throw new Error('nothing was drawn');
  return program;
}

/** Plays one program. Returns undefined if it succeeds. */
export async function tryProgram(program: Program): Promise<Failure | undefined> {
  const { problems, log } = await play(program);
  return problems.length === 0 ? undefined : { program, problems, log };
}

/** The problems, and the command that plays the program again. */
export function describe({ program, problems }: Failure): string {
  const lines = problems.map(({ property, detail }) => `  ${property}: ${detail.replaceAll('\n', '\n    ')}`);
  return [...lines, `replay: npm run verify -- programs --program '${JSON.stringify(program)}'`].join('\n');
}

/** The smallest program found in this many tries that violates the same property. */
export async function shrink(failure: Failure, triesMax: number): Promise<Failure> {
  let best = failure;
  let tries = 0;
  for (let goesOn = true; goesOn;) {
    goesOn = false;
    for (const program of smaller(best.program)) {
      if ((tries += 1) > triesMax) return best;
      const found = await tryProgram(program);
      if (found?.problems[0]?.property !== failure.problems[0]?.property || found === undefined) continue;
      best = found;
      goesOn = true;
      break;
    }
  }
  return best;
}

/** Slightly simpler programs, those with the greatest simplification first. */
function* smaller(program: Program): Generator<Program> {
  const { steps, begin } = program;
  for (let size = Math.floor(steps.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let at = steps.length - size; at >= 0; at -= size) {
      yield { ...program, steps: [...steps.slice(0, at), ...steps.slice(at + size)] };
    }
  }
  if (begin > 0) yield { ...program, begin: begin - 1 };
  if (program.seed !== 1) yield { ...program, seed: 1 };
  for (const [at, step] of steps.entries()) {
    for (const simpler of simplerSteps(step)) {
      yield { ...program, steps: steps.map((each, i) => (i === at ? simpler : each)) };
    }
  }
}

/** Steps with round numbers, which are easier to read than random ones. */
function* simplerSteps(step: Step): Generator<Step> {
  const { when } = step;
  if (step.do === 'start' && step.count > 1) yield { ...step, count: step.count - 1 };
  if (typeof when === 'number') {
    for (const rounded of [0, 100, 1000]) if (rounded < when) yield { ...step, when: rounded };
  }
  if (step.do !== 'stall') return;
  if (step.says) yield { ...step, says: false };
  for (const rounded of [500, 1000, 2000]) if (rounded < step.millis) yield { ...step, millis: rounded };
}
