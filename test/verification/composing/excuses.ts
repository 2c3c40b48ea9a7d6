/** What a run of `composing` may lose. oracle.ts grants these to single sends from before a loss of history. */
import { sendExcuses } from '../../../actors/operations/checker/properties/send.js';
import { otherOrder } from '../../../actors/operations/checker/copies.js';
import type { Excuses } from '../excusing/tally.js';
import { excuses as ofNotes } from '../ticking/excuses.js';

/** See ../excusing/tally.ts. */
export const excuses = { ...sendExcuses, ...ofNotes, otherOrder } satisfies Excuses;
