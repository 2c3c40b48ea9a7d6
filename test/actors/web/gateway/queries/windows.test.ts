/** Live pages over an index whose answers the test gives. */
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { Observable, type Subscriber } from 'rxjs';
import { Budget, limitsIn, Share } from '../../../../../actors/web/gateway/budget.js';
import type { Problem } from '../../../../../actors/web/gateway/problem.js';
import { Query, type Window } from '../../../../../actors/web/gateway/queries/query.js';
import { Windows } from '../../../../../actors/web/gateway/queries/windows.js';
import type { Frame } from '../../../../../actors/web/gateway/streams/frames.js';
import { LivePage } from '../../../../../actors/web/gateway/streams/live-page.js';
import { Scope } from '../../../../../actors/groups/host/runtime/async-context.js';
import { CallFailed } from '../../../../../actors/objects/index.js';
import { textOf } from './shop.js';

class Stage {
  readonly asked: Subscriber<Window>[] = [];
  readonly timers = new Set<() => void>();
  readonly budget = new Budget(limitsIn({ bytesMax: 1000 }));
  readonly #windows = new Windows({ encode: textOf } as never);

  open(range = {}) {
    const index = { watch: () => new Observable<Window>((each) => void this.asked.push(each)) };
    const exposure = { rules: { watch: () => 0 } };
    const query = new Query({ title: 'q', exposure, index, range, limit: 1, jsonOf: textOf } as never);
    const after = (_millis: number, run: () => void) => (this.timers.add(run), () => this.timers.delete(run));
    const page = new LivePage({ after } as never, this.#windows, query, 'path', new Share(this.budget, {}));
    const seen: unknown[] = [];
    const watcher = {
      isReading: true,
      context: new Scope('test'),
      wants: (): boolean => watcher.isReading,
      show: ({ data }: Frame) => seen.push(/(\w*)}$/.exec(data)?.[1]),
      delay: ({ code }: Problem) => seen.push(`waits: ${code}`),
      fail: ({ code }: Problem) => seen.push(`ends: ${code}`),
    };
    page.join(watcher as never);
    return { page, watcher, seen };
  }

  async answer(key: string): Promise<void> {
    this.asked.at(-1)?.next({ items: [{ key, state: 0 }], cursor: undefined });
    await setImmediate();
  }

  get openCount(): number {
    return this.asked.filter(({ closed }) => !closed).length;
  }
}

test('equal ranges share one subscription, but a newcomer gets nothing that was asked for before it', async (t) => {
  const stage = new Stage();
  const pages = [stage.open(), stage.open(), stage.open()];
  for (const key of ['a', 'b', 'c']) await stage.answer(key);
  pages.push(stage.open());
  await stage.answer('c');
  t.is(pages.map(({ seen }) => seen.join('')).join(), 'abc,bc,bc,c');
  t.deepEqual([stage.asked.length, stage.openCount], [3, 1]);
  for (const { page } of pages) page.leave();
  t.is(stage.openCount, 0);
  for (const from of [new Date(0), new Date(0).toJSON(), Infinity, -Infinity]) stage.open({ from });
  t.is(stage.openCount, 4);
});

test('a client that does not read skips pages, and then gets the last', async (t) => {
  const stage = new Stage();
  const { page, watcher, seen } = stage.open();
  watcher.isReading = false;
  for (const key of ['a', 'b']) await stage.answer(key);
  watcher.isReading = true;
  page.join(watcher as never);
  await setImmediate();
  t.deepEqual(seen, ['b']);
});

test('a page waits for an index that is being built, and ends if it is too large', async (t) => {
  const stage = new Stage();
  const [{ seen }, other] = [stage.open(), stage.open()];
  stage.asked[0]?.error(new CallFailed('unavailable', 'it is being built'));
  other.page.leave();
  t.is(stage.timers.size, 1);
  for (const run of stage.timers) run();
  await stage.answer('a');
  stage.asked[1]?.error(new CallFailed('too-large', 'it has too many bytes'));
  t.deepEqual(seen, ['waits: unavailable', 'a', 'ends: too-large']);
});

test('a shared window counts once, for its oldest follower that has room', async (t) => {
  const stage = new Stage();
  const [first, full, last] = [stage.open(), stage.open(), stage.open()];
  for (const key of ['a', 'b'.repeat(100)]) await stage.answer(key);
  t.deepEqual([first.page.share.bytes, stage.budget.bytes], [100, 100]);
  full.page.share.take('bytes', 450);
  first.page.leave();
  t.deepEqual([first.page.share.bytes, full.seen.at(-1), last.page.share.bytes], [0, 'waits: too-many', 100]);
  await stage.answer('c'.repeat(400));
  t.deepEqual([last.seen.at(-1), stage.budget.bytes, stage.openCount], ['waits: too-many', 450, 0]);
  full.page.share.release();
  for (const run of stage.timers) run();
  for (const key of ['d', 'e']) await stage.answer(key);
  t.deepEqual([full.seen.at(-1), last.seen.at(-1), stage.budget.bytes], ['e', 'e', 1]);
  // no wait would make room for this one
  await stage.answer('f'.repeat(501));
  t.deepEqual([last.seen.at(-1), stage.budget.bytes, stage.timers.size], ['ends: too-large', 0, 0]);
});
