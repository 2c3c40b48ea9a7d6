/** Rows that share one filled domain. The first that is asked for measures all that the plan has chosen. */
import type { DocumentsSetup } from '../app/work.js';
import type { Row } from '../objects/run.js';
import { Domain } from './domain.js';
import type { LargePlan } from './work.js';

/** A row that gets its domain. */
export interface Step extends Pick<Row<LargePlan>, 'claims'> {
  /** The hosts with which the domain begins if this step is the first. By default three. */
  readonly hosts?: number;
  /** True if its measurement ends with the check of all objects. */
  readonly checks?: boolean;
  readonly measure: (domain: Domain, plan: LargePlan) => Promise<number[][]>;
}

/** The steps run in their order here, and all objects are checked after each. A failure also fails the later ones. */
export function course<Name extends string>(
  setupOf: (megabytes: number) => DocumentsSetup,
  steps: Readonly<Record<Name, Step>>,
): Record<Name, Row<LargePlan>> {
  const names = Object.keys(steps) as Name[];
  const figures = new Map<Name, number[][]>();
  let ended: Promise<void> | undefined;

  function run(plan: LargePlan): Promise<void> {
    const chosen = names.filter((name) => plan.rows.includes(name));
    return Domain.with(setupOf(plan.megabytes), steps[chosen[0] as Name].hosts ?? 3, async (domain) => {
      for (const name of chosen) {
        await domain.settled();
        const sides = await steps[name].measure(domain, plan);
        if (!steps[name].checks) await domain.check();
        figures.set(name, sides);
      }
    });
  }

  const rowOf = (name: Name): Row<LargePlan> => ({
    claims: steps[name].claims,
    async measure(plan) {
      ended ??= run(plan);
      await ended.catch((error: unknown) => {
        if (!figures.has(name)) throw error;
      });
      return figures.get(name) ?? [];
    },
  });
  return Object.fromEntries(names.map((name) => [name, rowOf(name)])) as Record<Name, Row<LargePlan>>;
}
