/** A course of faults as text: `start a +0; start b; cut a|bc +1002; heal`. Without a time, a step lasts until calm. */
import { allFaults } from './faults.js';
import { type Step, type Trial, createTrial, play } from './trial.js';
import type { Setup } from './world.js';

export function writeCourse(course: readonly Step[]): string {
  return course.map(({ fault, millis }) => fault.name + (millis === null ? '' : ` +${millis}`)).join('; ');
}

export function readCourse(text: string, { machines }: Setup): Step[] {
  const faults = allFaults(machines, machines > 3 ? 'shapes' : 'all');
  return text.split(';').map((words) => {
    const [name, millis] = words.trim().split(' +');
    const fault = faults.find((one) => one.name === name);
    if (fault === undefined || !/^\d+$/.test(millis ?? '0'))
      throw new Error(`'${words.trim()}' is no step: write them as in 'start a +0; start b; cut a|bc +1002; heal'`);
    return { fault, millis: millis === undefined ? null : Number(millis) };
  });
}

/** Plays a course from the cold boot, up to its first violation. */
export function playCourse(setup: Setup, course: readonly Step[], onStep?: (trial: Trial, step: Step) => void): Trial {
  const trial = createTrial(setup);
  for (const step of course) {
    if (trial.violation !== null) break;
    play(trial, step);
    onStep?.(trial, step);
  }
  return trial;
}
