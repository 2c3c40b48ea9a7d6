/** Loaded before a member (`node --import`): at SIGUSR2 it collects the garbage, and tells what is left as an event. */
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

async function tellLiveMemory(): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // V8 frees dead buffers in the background
  for (let round = 0; round < 3; round++) {
    collect();
    await sleep(100);
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  console.log(JSON.stringify({ event: 'live', heap: heapUsed, buffers: arrayBuffers }));
}

process.on('SIGUSR2', () => void tellLiveMemory());
