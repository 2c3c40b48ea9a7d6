/** What the streams need of their gateway. */
import type { Environment } from '../../../groups/api/index.js';
import type { Limits } from '../budget.js';
import type { ChangeWarner } from '../changed-values.js';
import type { Exposure } from '../exposing.js';
import type { LookUps } from '../look-ups.js';
import type { Problem } from '../problem.js';

/** Its settings and its services. */
export interface StreamsServices {
  readonly env: Environment;
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly limits: Limits;
  readonly lookUps: LookUps;
  readonly name?: string | undefined;
  /** False while the gateway is closed, leaving or cut off. */
  readonly isAble: () => boolean;
  /** Logs an error that no client may see. */
  readonly problemOf: (error: unknown) => Problem;
  readonly onChangedIn: ChangeWarner;
}
