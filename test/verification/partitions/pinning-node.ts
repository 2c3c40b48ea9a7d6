/**
 * A process with a board, which pins one note after the other until it reads a line. It prints lines of JSON: each stable
 * note with the latest view, and its board for each line that it reads.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { groups, multicast, read, spawnReplicated, tcp, udpMulticast, views } from '../../../actors/index.js';

const [domain = '', name = '', trace = '', listen, ...seeds] = process.argv.slice(2);

function print(event: string, fields: object): void {
  console.log(JSON.stringify({ event, ...fields }));
}

const transport = listen === undefined ? udpMulticast({ interface: 'eth0' }) : tcp({ listen, seeds });
const system = start(groups({ domain, name, trace, transport, insecure: true, disposable: true }));
const board = spawnReplicated(system, (notes: Set<string>, note: string) => notes.add(note), 'board', {
  initialState: new Set<string>(),
  whenCut: 'both',
  merge: (notes, other) => new Set([...notes, ...other]),
});
let latest = {};
views(board).subscribe(
  ({ members, primary }) =>
    (latest = {
      members: members
        .map((one) => one.name)
        .sort()
        .join(''),
      primary,
    }),
);

const commands = createInterface({ input: process.stdin });
const stopped = new AbortController();

async function pin(): Promise<void> {
  for (let count = 0; !stopped.signal.aborted; await sleep(50)) {
    const note = `${name}${count++}`;
    await multicast(board, note).stable;
    print('pinned', { note, ...latest });
  }
}

const pinning = pin();
for await (const line of commands) {
  stopped.abort();
  await pinning;
  print(line, { notes: await read(board, (notes) => [...notes].sort().join(' '), { linearizable: true }) });
}
