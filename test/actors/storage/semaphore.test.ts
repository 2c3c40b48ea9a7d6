/** The limit on jobs that run at a time. */
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { Semaphore } from '../../../actors/storage/semaphore.js';

/** Jobs that run until the test ends them. */
function jobsUnder(permits: number) {
  const semaphore = new Semaphore(permits);
  const ends = new Map<string, () => void>();
  return {
    add: (name: string, signal?: AbortSignal): Promise<void> =>
      semaphore.run(() => new Promise<void>((resolve) => ends.set(name, resolve)), signal),
    end: (name: string): void => ends.get(name)?.(),
    /** The names of those that have begun, when all that can begin have. */
    begun: (): Promise<string> => setImmediate().then(() => [...ends.keys()].join('')),
  };
}

test('so many jobs run at a time, and the others begin in their order', async (t) => {
  const { add, end, begun } = jobsUnder(2);
  for (const name of 'abcd') void add(name);
  t.is(await begun(), 'ab');
  end('b');
  t.is(await begun(), 'abc');
  void add('e');
  end('a');
  t.is(await begun(), 'abcd');
});

test('an enqueued job never begins within the call, and its caller goes on before the next job', async (t) => {
  const semaphore = new Semaphore(1);
  const events: string[] = [];
  const first = semaphore.enqueue(() => events.push('first')).then(() => events.push('caller'));
  const second = semaphore.enqueue(() => events.push('second'));
  t.deepEqual(events, []);
  await Promise.all([first, second]);
  t.deepEqual(events, ['first', 'caller', 'second']);
});

test('a job that fails gives its permit back', async (t) => {
  const semaphore = new Semaphore(1);
  const failed = semaphore.run(() => Promise.reject(new Error('no luck')));
  await t.throwsAsync(failed, { message: 'no luck' });
  void semaphore.enqueue(() => Promise.reject(new Error('nobody awaits this')));
  t.is(await semaphore.enqueue(() => 'next'), 'next');
});

test('an aborted job never runs, and neither takes nor frees a permit', async (t) => {
  const { add, end, begun } = jobsUnder(1);
  const controller = new AbortController();
  void add('a');
  const waiting = add('b', controller.signal);
  void add('c');
  controller.abort(new Error('not needed'));
  await t.throwsAsync(waiting, { message: 'not needed' });
  await t.throwsAsync(add('d', controller.signal), { message: 'not needed' });
  t.is(await begun(), 'a');
  end('a');
  t.is(await begun(), 'ac');
});
