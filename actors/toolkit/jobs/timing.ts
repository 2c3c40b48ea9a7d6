/** Computes the ticks of schedules, when the group asks for them. */
import { Cron } from 'croner';
import { InvalidOption } from '../../index.js';
import { invalid } from '../../common/checks.js';
import type { ToolLink } from '../link/link.js';
import { onePer } from '../base/one-per.js';
import type { JobNotice, Timing } from './records.js';
import type { JobState } from './state.js';
import type { RepeatOptions } from './types.js';

/** A schedule that lags by up to this many milliseconds makes up every missed tick; beyond that, only the first. */
const catchUpMillis = 10_000;
/** A hundred years, in milliseconds. */
const everyMax = 100 * 365 * 24 * 3_600_000;

/** Checks when a job repeats. */
export function timingOf({ every, cron, timeZone }: RepeatOptions, now: number): Timing {
  if ((every === undefined) === (cron === undefined)) {
    throw new InvalidOption("repeat takes either every or cron, such as { every: 60_000 } or { cron: '0 3 * * *' }");
  }
  if (every !== undefined) {
    if (!Number.isInteger(every) || every < 1 || every > everyMax)
      throw invalid('every', 'a whole number of milliseconds, from 1 up to a hundred years', every);
    if (timeZone !== undefined) throw invalid('timeZone', 'left out without cron', timeZone);
    return { every, cron: '', timeZone: '' };
  }
  const wanted = "an expression such as '30 2 * * *'";
  // croner takes a text with a colon for a single date
  if (typeof cron !== 'string' || cron.includes(':')) throw invalid('cron', wanted, cron);
  const timing = { every: 0, cron, timeZone: zoneOf(timeZone) };
  let next: number | undefined;
  try {
    next = tickAfter(timing, now);
  } catch (error) {
    throw invalid('cron', `${wanted} (${(error as Error).message})`, cron);
  }
  if (next === undefined) throw invalid('cron', 'an expression that matches some time to come', cron);
  return timing;
}

/** The first tick after a time; undefined if there is none. */
export function tickAfter({ every, cron, timeZone }: Timing, time: number): number | undefined {
  if (every > 0) return (Math.floor(time / every) + 1) * every;
  return new Cron(cron, { timezone: timeZone }).nextRun(new Date(time))?.getTime();
}

/** Lets this process answer the group's questions for ticks. */
export const planFor = onePer((link: ToolLink<JobState>) => {
  const notice = (asked: JobNotice): void => {
    if (asked[0] !== 'plan') return;
    const [, name, last, timing] = asked;
    const now = link.env.now();
    try {
      const tick = tickAfter(timing, now - last > catchUpMillis ? now : last);
      if (tick !== undefined) link.tell(['plan', name, last, tick, tick + link.clockOffset, timing]);
    } catch (error) {
      link.env.warn('schedule', `this process cannot follow schedule '${name}' of '${link.group}': ${String(error)}`);
    }
  };
  link.listeners.add({ notice });
});

function zoneOf(timeZone: string | undefined): string {
  try {
    if (timeZone !== undefined && typeof timeZone !== 'string') throw new TypeError('no text');
    const { timeZone: known = 'UTC' } = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions();
    return timeZone ?? known;
  } catch {
    throw invalid('timeZone', "the name of a time zone, such as 'Europe/Berlin' or 'UTC'", timeZone);
  }
}
