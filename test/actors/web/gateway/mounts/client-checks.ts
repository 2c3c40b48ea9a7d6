/** What the library's own client must be able to do through every mount. */
import type { ExecutionContext } from 'ava';
import { connect, emitted, presence } from '../../../../../actors/web/client/index.js';
import { eventually } from '../../../../harness/waiting.js';
import type { startApp } from './app.js';
import { type Check, untilWaiting } from './checks.js';
import type { Visitor } from './visitor.js';

async function roomsOf(t: ExecutionContext, visitor: Visitor) {
  const client = connect<ReturnType<typeof startApp>>(await visitor.urlForFetch(), {
    headers: { 'x-user': visitor.user },
  });
  t.teardown(client.close);
  return client.rooms;
}

/** The checks with a client, by their titles. */
export const clientChecks: Record<string, Check> = {
  async 'a client watches and hears events, also with the longest key'(t, ann) {
    const room = (await roomsOf(t, ann)).of('茶'.repeat(4096));
    const heard: unknown[] = [];
    let seen: string | undefined;
    room.watch((value) => (seen = value));
    emitted(room, (item) => heard.push(item.kind === 'event' ? item.event : item.kind));
    await eventually(() => heard.length === 1, 'the start');
    for (let i = 0; i < 3; i++) await room.erhöhe();
    await eventually(() => heard.includes(3) && seen === '3', 'the last change');
    t.deepEqual(heard, ['start', 1, 3]);
    t.is(await room.read(), '3');
  },

  async 'a client sees who is present, and who has left'(t, ann) {
    const hers = presence((await roomsOf(t, ann)).of('hall'), 'idle');
    const his = presence((await roomsOf(t, ann.as('bob'))).of('hall'), 'idle');
    const bob = () => hers.get()?.find(({ user }) => user === 'bob')?.value;
    hers.subscribe(() => undefined);
    const leave = his.subscribe(() => undefined);
    await eventually(() => bob() === 'idle', 'bob');
    await his.set('typing');
    await eventually(() => bob() === 'typing', 'his value');
    leave();
    await eventually(() => bob() === undefined, 'his leaving');
    t.deepEqual(hers.get(), []);
  },

  async 'a client reads progress while the method still runs'(t, ann) {
    const call = (await roomsOf(t, ann)).of(ann.user).answer();
    const words: string[] = [];
    for await (const item of call) {
      words.push(item.kind === 'value' ? item.value : item.kind);
      if (words.length === 1) await untilWaiting(ann).then((open) => open());
    }
    t.deepEqual([...words, await call], ['first\n', 'second', 'whole']);
  },

  async 'a client learns that a huge body is too large, and goes on'(t, ann) {
    const room = (await roomsOf(t, ann)).of('k');
    await t.throwsAsync(room.echo('x'.repeat(8_000_000)), { code: 'too-large' });
    t.is(await room.echo(1), 1);
  },
};
