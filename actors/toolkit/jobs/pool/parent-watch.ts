/**
 * Ends a job's process when its parent has ended. This runs in a thread of its own, as the job may block the main
 * thread forever. Started by entry.ts.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { killGroup, killPrograms, type Lineage } from './kill.js';

/** Shorter than the others take to exclude the parent, and to give its job to another process. */
const intervalMs = 100;

let lineage: Lineage | undefined;
parentPort?.on('message', (ofRun: Lineage | undefined) => (lineage = ofRun));

// An orphan gets another parent. Windows needs no watch: it ends the children of Node.js with their parent
setInterval(() => {
  if (process.ppid === workerData) return;
  killPrograms(lineage);
  killGroup(process.pid);
}, intervalMs);
