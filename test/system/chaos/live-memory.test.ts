/** The measure of live memory sees a leak of heap or buffers, and no garbage. */
import test from 'ava';
import { startEventProcess } from '../../harness/event-process.js';
import { stageOf } from '../../harness/stage.js';
import { collecting, judgeLive, liveMemoryOf } from './live-memory.js';

/** What each process does at a line of input. Each statement takes 8 MB. */
const deeds = {
  heap: 'kept.push(new Array(1e6).fill(0.5))',
  buffers: 'kept.push(Buffer.alloc(8e6))',
  garbage: 'new Array(1e6).fill(0.5); Buffer.alloc(8e6)',
};

test('live memory that grows by more than 5 MB is a violation, and garbage is none', async (t) => {
  const stage = stageOf(t);
  const [command = '', ...prefix] = collecting;
  const tell = `console.log('{"event":"done"}')`;
  const members = new Map(
    Object.entries(deeds).map(([name, deed]) => {
      const program = `globalThis.kept = []; process.stdin.on('data', () => { ${deed}; ${tell} }); ${tell}`;
      return [name, startEventProcess(stage, name, command, [...prefix, process.execPath, '-e', program])];
    }),
  );
  for (const member of members.values()) await member.event(({ event }) => event === 'done', 'start');
  const first = await liveMemoryOf(members);
  for (const member of members.values()) {
    member.child.stdin?.write('\n');
    await member.event(({ event }) => event === 'done', 'deed', member.events.length);
  }
  const { violations } = judgeLive(first, await liveMemoryOf(members));
  t.deepEqual(
    violations.map((line) => /memory of (\w+) has grown/.exec(line)?.[1]),
    ['heap', 'buffers'],
  );
});
