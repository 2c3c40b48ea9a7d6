/** The last act of the demo: kills all processes at once, starts them again, and compares their boards with the old ones. */
import { once } from 'node:events';
import { addChild } from './demo-course.js';
import { number } from './demo-screen.js';
import { type Demo, living, reports } from './demo-state.js';

/** Plays the act after all processes have reported equal boards. Returns what is wrong afterwards. */
export async function restartAll(demo: Demo): Promise<string[]> {
  const { screen } = demo;
  const killed = living(demo);
  const names = killed.map(({ name }) => name);
  const before = killed[0]?.report?.digest;
  const from = performance.now();
  demo.act = 'restarting';
  screen.say(`last act: all ${names.length} processes are killed with SIGKILL, and started again`, {
    event: 'restart',
    names,
  });
  for (const child of killed) child.process.kill('SIGKILL');
  await Promise.all(killed.map((child) => once(child.process, 'exit')));
  for (const name of names) addChild(demo, name);
  await reports(demo);
  const ms = Math.round(performance.now() - from);
  const problems: string[] = [];
  for (const { name, report } of living(demo)) {
    if (!report) continue;
    const { digest, applied } = report;
    screen.say(`  ${name} is back: ${number(applied)} events, digest ${digest}`, {
      event: 'back',
      name,
      digest,
      applied,
    });
    if (digest !== before || report.wrong.length > 0) problems.push(`${name} has another board after the restart`);
  }
  if (problems.length === 0) {
    const text = `the boards came back from disk with the digests from before, ${(ms / 1000).toFixed(1)} s after the kill`;
    screen.say(text, { event: 'recovered', digest: before, ms });
  }
  return problems;
}
