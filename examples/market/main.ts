/**
 * A marketplace with sign-in, live lists, a checkout and a chat for each listing, on three processes behind one address.
 *
 *     npm run market     prints the address; PORT changes the port, and DIRECTORY the place of the data
 *
 * Sign up in a normal and in a private window, and trade. Then `kill -9` one of the printed processes: the pages go on at
 * another server. Ctrl-C ends all, and the next start finds the data in `market-data`.
 *
 * To deploy, change the code, run `npm run build`, and then the printed `kill -USR2`.
 *
 * The business rules are in objects/, and api.ts lists what pages may do. This file only keeps three processes of
 * server.ts running.
 */
import cluster, { type Worker } from 'node:cluster';
import { fileURLToPath } from 'node:url';

const servers = 3;
/** The servers that have all data, and are not told to end. */
const safe = new Set<Worker>();
/** The servers up to this number run old code. */
let lastOutdated = 0;
let lastStarted = 0;
let isEnding = false;

/** Tells one server with old code to end as soon as the others can do without it. */
function replaceNext(): void {
  if (safe.size < servers || lastOutdated === 0) return;
  const outdated = [...safe].find(({ id }) => id <= lastOutdated);
  if (outdated) {
    safe.delete(outdated);
    // the message fails only if the server has ended already
    outdated.send('retire', () => undefined);
  } else {
    lastOutdated = 0;
    console.log('the deploy is done');
  }
}

function startServer(): void {
  if (!isEnding) cluster.fork();
}

function endAll(): void {
  isEnding = true;
  for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill('SIGTERM');
}

// the servers accept connections themselves, so none is handed to a server that has just died
cluster.schedulingPolicy = cluster.SCHED_NONE;
cluster.setupPrimary({ exec: fileURLToPath(new URL('server.js', import.meta.url)) });
cluster.once('listening', (_worker, { port }) => {
  console.log(`http://127.0.0.1:${port}/`);
  console.log(`to deploy: kill -USR2 ${process.pid}`);
});
cluster.on('fork', ({ id }) => (lastStarted = id));
cluster.on('message', (worker) => {
  safe.add(worker);
  replaceNext();
});
cluster.on('listening', ({ id, process: { pid } }) => console.log(`server ${id} is up as process ${String(pid)}`));
cluster.on('exit', (worker, code, signal) => {
  safe.delete(worker);
  console.log(`server ${worker.id} has ${signal ? `died of ${signal}` : 'ended'}`);
  if (!code) startServer();
  // a deploy of broken code waits for a mend, while the other servers go on
  else if (safe.size > 0) setTimeout(startServer, 3000);
  else {
    process.exitCode = code;
    endAll();
  }
});
process.on('SIGINT', endAll).on('SIGTERM', endAll);
process.on('SIGUSR2', () => {
  lastOutdated = lastStarted;
  replaceNext();
});
for (let n = 0; n < servers; n++) startServer();
