/**
 * A schedule that runs in one process of many. Start it in several terminals, and kill the one that reports.
 *
 * The signal stops the schedule when this process loses the lead. A run that is due between two leaders is left out. If
 * every run counts, let a queue repeat a job.
 */
import { Cron } from 'croner';
import { start } from 'nact';
import { groups, leaveDomain } from 'nact-groups';
import { leader, sharedMap, whileLeader } from 'nact-groups/toolkit';

const [name] = process.argv.slice(2);
const system = start(groups({ domain: process.env['DOMAIN'] ?? 'schedule', name }));
const counts = sharedMap<number>(system, 'counts');

whileLeader(system, 'reports', ({ signal }) => {
  const cron = new Cron('* * * * * *', { protect: true, catch: (error) => console.error(error) }, async () => {
    console.log(`report ${await counts.increment('reports')}`);
  });
  signal.addEventListener('abort', () => cron.stop());
});

await counts.ready();
leader(system, 'reports').subscribe((who) => console.log(`${who?.name ?? 'nobody'} leads`));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void leaveDomain(system));
