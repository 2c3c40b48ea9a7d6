/** A cluster whose two workers each open two inspectors. One of them has the given port. Prints all addresses. */
import cluster from 'node:cluster';
import { once } from 'node:events';
import { inspector } from '../../../../actors/index.js';

if (cluster.isWorker) {
  const urls = await Promise.all([inspector().url, inspector({ port: Number(process.argv[2]) }).url]);
  process.on('disconnect', () => process.exit()).send?.(urls);
} else {
  const told = await Promise.all([cluster.fork(), cluster.fork()].map((worker) => once(worker, 'message')));
  console.log(JSON.stringify(told.flatMap(([urls]) => urls as string[])));
  cluster.disconnect();
}
