/**
 * Two worker threads and two processes are members of one group. The main program asks all of them, and each does its
 * share. To the group, a thread is a node like any other.
 *
 *     node workers.js [UP-TO]
 *
 * Counts the primes below a number, and prints how many each member has found.
 *
 * If a member dies before it has answered, the program asks again. So the work must be harmless to repeat. A thread can
 * die while its process lives, so all nodes need `quorum: 'majority'`.
 */
import { fork } from 'node:child_process';
import { setImmediate as yieldIfDue } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parentPort, Worker } from 'node:worker_threads';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { ask, domain, groupRef, groups, leaveDomain, spawnMember } from 'nact-groups';

type Job = { readonly below: number };

const [role = '1000000', given = ''] = process.argv.slice(2);
const isWorker = role === 'member';
const system = start(
  groups({
    domain: process.env['DOMAIN'] ?? 'workers',
    name: isWorker ? given : 'main',
    // a thread can die while its process lives, so let the majority decide who is gone
    quorum: 'majority',
  }),
);

function isPrime(n: number): boolean {
  for (let i = 2; i * i <= n; i++) if (n % i === 0) return false;
  return n > 1;
}

if (isWorker) {
  spawnMember(
    system,
    async (jobs: number, { below }: Job, ctx) => {
      let primes = 0;
      for (let from = 1000 * ctx.rank; from < below; from += 1000 * ctx.view.members.length) {
        for (let n = from; n < Math.min(from + 1000, below); n++) if (isPrime(n)) primes += 1;
        await yieldIfDue(); // lets the node send heartbeats, or the others would take it for dead
      }
      ctx.reply(primes);
      return jobs + 1;
    },
    'workers',
    { initialState: 0 },
  );
  const end = () => void leaveDomain(system).then(() => process.exit());
  parentPort?.once('message', end); // in a thread
  process.once('SIGTERM', end); // in a process
  // the main process is gone, perhaps even before this line: nobody waits for an answer
  process.once('disconnect', () => process.exit(1));
  if (process.connected === false) process.exit(1);
} else {
  const file = fileURLToPath(import.meta.url);
  const threads = ['thread-1', 'thread-2'].map((name) => new Worker(file, { argv: ['member', name] }));
  const processes = ['process-1', 'process-2'].map((name) => fork(file, ['member', name]));
  const { views } = domain(system);
  await firstValueFrom(views.pipe(filter(() => domain(system).groups.some(({ members }) => members.length === 4))));

  const below = Number(role);
  console.log(`${await count(below)} primes below ${below}`);
  processes[0]?.kill('SIGKILL');
  console.log(`${await count(below)} primes below ${below}, one process killed meanwhile`);

  for (const thread of threads) thread.postMessage('leave');
  for (const process of processes) process.kill('SIGTERM');
  await leaveDomain(system);
}

/** Asks all members for their shares, and asks again if a member dies before it has answered. */
async function count(below: number): Promise<number> {
  const workers = groupRef<Job, number, number>(system, 'workers');
  const shares = await ask(workers, { below }, { replies: 'all', timeout: 60_000 });
  if (shares.missing.length > 0) return count(below);
  for (const { member, value } of shares) console.log(`${member.name}: ${value}`);
  return shares.reduce((sum, { value }) => sum + value, 0);
}
