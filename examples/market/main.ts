/**
 * A marketplace with sign-in, live lists, a checkout and a chat for each listing, on three processes behind one address.
 *
 *     npm run market     prints the address; PORT changes the port, and DIRECTORY the place of the data
 *
 * Sign up in a normal and in a private window, and trade. Then `kill -9` one of the printed processes: the pages go on at
 * another server. Ctrl-C ends all, and the next start finds the data in `market-data`.
 *
 * Begin to read at api.ts, which lists what pages may do. This file only keeps three processes of server.ts running.
 */
import cluster from 'node:cluster';
import { fileURLToPath } from 'node:url';

let isEnding = false;

function endAll(): void {
  isEnding = true;
  for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill('SIGTERM');
}

// the servers accept connections themselves, so none is handed to a server that has just died
cluster.schedulingPolicy = cluster.SCHED_NONE;
cluster.setupPrimary({ exec: fileURLToPath(new URL('server.js', import.meta.url)) });
cluster.once('listening', (_worker, { port }) => console.log(`http://127.0.0.1:${port}/`));
cluster.on('listening', ({ id, process: { pid } }) => console.log(`server ${id} is up as process ${String(pid)}`));
cluster.on('exit', ({ id }, code, signal) => {
  console.log(`server ${id} has ${signal ? `died of ${signal}` : 'ended'}`);
  if (code) {
    // its successor would meet the same error
    process.exitCode = code;
    endAll();
  }
  if (!isEnding) cluster.fork();
});
process.on('SIGINT', endAll).on('SIGTERM', endAll);
for (let n = 0; n < 3; n++) cluster.fork();
