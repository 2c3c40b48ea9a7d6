/** A blocking connect to a Unix socket. Node.js has no such call, so a worker thread connects while this one waits. */
import { Worker } from 'node:worker_threads';

/** The kernel answers at once. This is for the start of the thread on a busy machine. */
const answerMillisMax = 10_000;
/** The thread takes some megabytes, and ends after this time without work. */
const idleMillis = 2000;
const codeBytesMax = 64;

/** Writes the error's code behind a word, which it sets to 1 plus the code's length. */
const program = `
  require('node:worker_threads').parentPort.on('message', ({ address, memory }) => {
    const socket = require('node:net').connect({ path: address });
    const answer = (code) => {
      socket.destroy();
      const word = new Int32Array(memory, 0, 1);
      Atomics.store(word, 0, 1 + Buffer.from(memory).write(code, 4, 'latin1'));
      Atomics.notify(word, 0);
    };
    socket.on('connect', () => answer('')).on('error', (error) => answer(String(error.code)));
  });`;

let helper: { readonly worker: Worker; readonly idle: NodeJS.Timeout } | undefined;

/** '' if somebody listens at the address; otherwise the code of the error, such as `ECONNREFUSED`. */
export function connectSync(address: string): string {
  const { worker, idle } = (helper ??= startHelper());
  const memory = new SharedArrayBuffer(4 + codeBytesMax);
  const word = new Int32Array(memory, 0, 1);
  worker.postMessage({ address, memory });
  idle.refresh();
  if (Atomics.wait(word, 0, 0, answerMillisMax) === 'timed-out') return 'ETIMEDOUT';
  return Buffer.from(memory, 4, Atomics.load(word, 0) - 1).toString('latin1');
}

function startHelper(): NonNullable<typeof helper> {
  // without the flags and the environment of the process, it loads none of the user's modules
  const worker = new Worker(program, { eval: true, execArgv: [], env: {} }).on('error', () => undefined);
  worker.unref();
  const end = (): void => {
    helper = undefined;
    void worker.terminate();
  };
  return { worker, idle: setTimeout(end, idleMillis).unref() };
}
