/** What a gateway's log says of failures that no client may see. */
import { AsyncResource } from 'node:async_hooks';
import test from 'ava';
import { NEVER } from 'rxjs';
import { Feed, type Watcher } from '../../../../actors/web/gateway/streams/feeds.js';
import { eventually } from '../../../harness/waiting.js';
import { ask } from './asking.js';
import { startSite } from './site.js';

test('the log names the object, the method and the user of a call that throws, and has its stack', async (t) => {
  const [{ url, log }] = await startSite(t, { props: { label: (key) => `${key.slice(0, 2)}…` } });
  await ask(`${url}/lists/fail?key=secret`, { body: '[false]' });
  const entry = log.lines.find((line) => line.includes('swordfish')) ?? '';
  t.regex(entry, /^error lists.of\('se…'\).fail for the user 'ann' has failed at the gateway: .*\n {4}at .*site\./);
  t.notRegex(entry, /secret/);
});

test('a feed reports a read that keeps failing, ever more seldom, and goes on', async (t) => {
  const reported: string[] = [];
  let reads = 0;
  const source = {
    pushes: false,
    changes: () => NEVER,
    read: async <Result>(_key: string, f: (state: unknown) => Result): Promise<Result> => {
      if (++reads <= 3) throw new Error('no state');
      return f(7);
    },
  };
  const feed = new Feed({ source, key: 'k', viewOf: String }, 'lists/k', {
    onEmpty: () => undefined,
    onFailure: (error, failures) => reported.push(`${failures}: ${String(error)}`),
  });
  let isShown = false;
  const watcher: Watcher = {
    user: { id: 'ann' },
    context: new AsyncResource('test'),
    wants: () => true,
    show: () => void (isShown = true),
    fail: (error) => t.fail(String(error)),
  };
  feed.join(watcher);
  await eventually(() => isShown, 'the state');
  feed.leave(watcher);
  t.deepEqual(reported, ['1: Error: no state', '2: Error: no state']);
});
