/** The page imports only types and the classes of errors from the server. */
import { connect } from 'nact-groups/client';
import type { Api } from '../api.js';
import * as errors from '../errors.js';

/** It repeats calls and reconnects by itself. */
export const client = connect<Api>('/api', { errors });

/** What each view is given. */
export interface Visit {
  /** The member's name, or null for a guest. */
  readonly me: string | null;
  /** Aborts when the view is replaced, which ends its subscriptions. */
  readonly signal: AbortSignal;
}
