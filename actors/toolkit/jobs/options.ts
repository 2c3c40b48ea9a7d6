/** Checks the options of a queue and of its jobs. */
import { checkCount, checkMillis, checkName, checkOptions, invalid, onlyGiven } from '../../common/checks.js';
import { boundsDefault, type QueueSettings, type TermList } from './records.js';
import type { JobsOptions, JobTerms, SendJobOptions } from './types.js';

/** The names in {@link JobTerms}. */
export const termNames = ['attempts', 'backoff', 'delay', 'priority', 'timeLimit'] as const;

/** The options that limit a queue. */
export const boundNames = ['maxBacklog', 'maxBytes', 'keep', 'maxCrashes'] as const;

/** Checks the given terms, and completes them by the queue's defaults. */
export function termsOf(given: JobTerms, usual: TermList = [0, 0, 1, 1000]): TermList {
  const { priority = usual[0], delay = usual[1], attempts = usual[2], backoff = usual[3], timeLimit } = given;
  checkCount('attempts', attempts);
  checkMillis('backoff', backoff, 0);
  checkMillis('delay', delay, 0);
  if (!Number.isFinite(priority)) throw invalid('priority', 'a finite number', priority);
  if (timeLimit !== undefined && timeLimit !== Infinity) checkMillis('timeLimit', timeLimit);
  return [priority, delay, attempts, backoff, timeLimit ?? usual[4] ?? 0];
}

/** Checks the options of a sent job. Returns those that are given, always in the same order. */
export function sendOptionsOf(options: SendJobOptions): SendJobOptions | undefined {
  checkOptions('with', options, [...termNames, 'id']);
  if (options.id !== undefined) checkName('id', options.id);
  termsOf(options);
  return onlyGiven<SendJobOptions>(options, [...termNames, 'id']);
}

/** The limits and terms that the options give, so that those of other processes stay. Undefined if they give none. */
export function settingsOf(options: JobsOptions): Partial<QueueSettings> | undefined {
  const all = { ...boundsDefault, ...options };
  for (const name of boundNames) if (all[name] !== undefined) checkCount(name, all[name], name === 'keep' ? 0 : 1);
  return onlyGiven<QueueSettings>(options, [...boundNames, ...termNames]);
}
