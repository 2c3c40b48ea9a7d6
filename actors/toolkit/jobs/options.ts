/** Checks the options of a queue and of its jobs. */
import { checkCount, checkMillis, checkName, checkOptions, invalid, onlyGiven } from '../base/checks.js';
import { type QueueSettings, boundsDefault } from './records.js';
import type { JobsOptions, JobTerms, SendJobOptions } from './types.js';

/** The options of a job, with the defaults filled in. A time limit of 0 is none. */
export type ResolvedTerms = Readonly<Record<keyof JobTerms, number>>;

/** The names in {@link JobTerms}. */
export const termNames = ['attempts', 'backoff', 'delay', 'priority', 'timeLimit'];

/** The default terms of a queue's jobs. */
export function usualTerms(options: JobTerms): ResolvedTerms {
  const { attempts = 1, backoff = 1000, delay = 0, priority = 0 } = options;
  return termsOf({ attempts, backoff, delay, priority, timeLimit: 0 }, options);
}

/** The given terms, completed by the queue's defaults. */
export function termsOf(usual: ResolvedTerms, given: JobTerms): ResolvedTerms {
  const { attempts = usual.attempts, backoff = usual.backoff, delay = usual.delay, priority = usual.priority } = given;
  checkCount('attempts', attempts);
  checkMillis('backoff', backoff, 0);
  checkMillis('delay', delay, 0);
  if (!Number.isFinite(priority)) throw invalid('priority', 'a finite number', priority);
  if (given.timeLimit !== undefined && given.timeLimit !== Infinity) checkMillis('timeLimit', given.timeLimit);
  return { attempts, backoff, delay, priority, timeLimit: given.timeLimit || usual.timeLimit };
}

/** Checks the options of a sent job. Returns those that are given, always in the same order. */
export function sendOptionsOf(options: SendJobOptions): SendJobOptions | undefined {
  checkOptions('with', options, [...termNames, 'id']);
  const { id } = options;
  if (id !== undefined) checkName('id', id);
  return onlyGiven({ ...usualTerms(options), id }, options);
}

/** The limits and terms that the options give, so that those of other processes stay. Undefined if they give none. */
export function settingsOf(options: JobsOptions): Partial<QueueSettings> | undefined {
  const {
    maxBacklog = boundsDefault.maxBacklog,
    maxBytes = boundsDefault.maxBytes,
    maxCrashes = boundsDefault.maxCrashes,
    keep = boundsDefault.keep,
  } = options;
  checkCount('maxBacklog', maxBacklog);
  checkCount('maxBytes', maxBytes);
  checkCount('keep', keep, 0);
  checkCount('maxCrashes', maxCrashes);
  return onlyGiven({ maxBacklog, maxBytes, keep, maxCrashes, ...usualTerms(options) }, options);
}
