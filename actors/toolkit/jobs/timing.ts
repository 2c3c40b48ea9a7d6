/** Computes the ticks of schedules, when the group asks for them. */
import { existsSync, readFileSync } from 'node:fs';
import { Cron } from 'croner';
import { InvalidOption } from '../../groups/api/index.js';
import { checkChoice, invalid } from '../../groups/errors/checks.js';
import type { ToolLink } from '../link/link.js';
import { onePerLink } from '../link/one-per-link.js';
import type { JobNotice, Timing } from './records.js';
import { idOfTick } from './schedules.js';
import type { JobState } from './state.js';
import type { RepeatOptions } from './types.js';

/** A schedule that lags by up to this many milliseconds makes up every missed tick; beyond that, only the first. */
const catchUpMillis = 10_000;
/** A hundred years, in milliseconds. */
const everyMax = 100 * 365 * 24 * 3_600_000;

/** Checks when a job repeats. */
export function timingOf({ every, cron, timeZone, skipStale = false }: RepeatOptions, now: number): Timing {
  checkChoice('skipStale', skipStale);
  if ((every === undefined) === (cron === undefined)) {
    throw new InvalidOption("repeat takes either every or cron, such as { every: 60_000 } or { cron: '0 3 * * *' }");
  }
  if (every !== undefined) {
    if (!Number.isInteger(every) || every < 1 || every > everyMax)
      throw invalid('every', 'a whole number of milliseconds, from 1 up to a hundred years', every);
    if (timeZone !== undefined) throw invalid('timeZone', 'left out without cron', timeZone);
    return { every, cron: skipStale ? '-' : '', timeZone: '' };
  }
  const wanted = "an expression such as '30 2 * * *'";
  // croner takes a text with a colon for a single date
  if (typeof cron !== 'string' || cron.includes(':')) throw invalid('cron', wanted, cron);
  const timing = { every: skipStale ? -1 : 0, cron, timeZone: zoneOf(timeZone) };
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

/** True for a schedule with the option `skipStale`. */
export function skipsStale({ every, cron }: Timing): boolean {
  return every !== 0 && cron !== '';
}

/** Lets this process answer the group's questions for ticks. With `skipStale` it answers when the last job has ended. */
export const planFor = onePerLink((link: ToolLink<JobState>) => {
  /** The questions that wait, by the id of that job. */
  const held = new Map<string, JobNotice & { 0: 'plan' }>();
  const notice = (told: JobNotice): void => {
    const asked = told[0] === 'over' ? held.get(told[1]) : told;
    if (asked?.[0] !== 'plan') return;
    const [, name, last, timing] = asked;
    if (told[0] === 'over') held.delete(told[1]);
    else if (skipsStale(timing)) {
      held.set(idOfTick(name, last), asked);
      return link.tell(['watch', idOfTick(name, last)]);
    }
    const now = link.env.now();
    try {
      const tick = tickAfter(timing, now - last > (skipsStale(timing) ? 0 : catchUpMillis) ? now : last);
      if (tick !== undefined) link.tell(['plan', name, last, tick, tick + link.clockOffset, timing]);
    } catch (error) {
      link.env.warn(
        'schedule',
        `this process cannot follow schedule '${name}' of '${link.group}': ${String(error)}; give all processes the same releases of this library and of Node.js`,
      );
    }
  };
  link.listeners.add({ notice, closed: () => held.clear() });
});

/** Checks a zone, or finds that of this process. Node.js has no name for many forms of `TZ`, or takes them for UTC. */
function zoneOf(timeZone: string | undefined): string {
  const wanted = "the name of a time zone, such as 'Europe/Berlin' or 'UTC'";
  if (isZone(timeZone)) return timeZone;
  if (timeZone !== undefined) throw invalid('timeZone', wanted, timeZone);
  const given = process.env['TZ']?.replace(/^:?(posix\/|right\/)?/, '');
  const known = new Intl.DateTimeFormat('en').resolvedOptions().timeZone;
  if (isZone(known) && isZone(given ?? known)) return known;
  const file = given ?? '/etc/localtime';
  // a zone's file ends with its POSIX rule. A rule without an offset or summer time is UTC, and so is a missing file
  const rule = file.startsWith('/') ? existsSync(file) && readFileSync(file, 'latin1').split('\n').at(-2) : file;
  if (!rule || /^[^\d/]*[0:]*$/.test(rule)) return 'UTC';
  throw invalid('timeZone', `${wanted}, since Node.js has none for TZ='${file}'`, timeZone);
}

function isZone(timeZone: unknown): timeZone is string {
  try {
    return typeof timeZone === 'string' && Boolean(new Intl.DateTimeFormat('en', { timeZone }));
  } catch {
    return false;
  }
}
