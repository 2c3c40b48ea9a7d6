/** The store for express-session behind real servers. */
import { promisify } from 'node:util';
import test from 'ava';
import type { SessionData } from 'express-session';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import * as present from '../../../../actors/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { system } from '../../../harness/systems.js';
import { expressSite, testSessions } from './sites.js';

testSessions('Express', (t, node, options) => expressSite(t, new SessionStore(node, options)));

test.serial('a program may write an id anew, but not with the copy that it has read', async (t) => {
  const hub = present.memoryHub();
  const node = system(t, hub, 'a');
  const store = new SessionStore(node);
  // with a second replica no write ends within the round of the event loop that it began in
  await Promise.all([store.ready(), new SessionStore(system(t, hub, 'b')).ready()]);
  const get = promisify(store.get.bind(store));
  const set = promisify(store.set.bind(store));
  const pattern: SessionData = { cookie: { originalMaxAge: null } };
  await set('ann', pattern);
  const copy = (await get('ann')) as SessionData;
  await promisify(store.destroy.bind(store))('ann');
  await Promise.all([set('ann', copy), set('bob', copy)]);
  t.deepEqual([await get('ann'), await get('bob')], [null, pattern]);
  await set('ann', pattern);
  t.deepEqual(await get('ann'), pattern);

  const endingIn = (millis: number) => ({ cookie: { originalMaxAge: millis, expires: new Date(millis) } });
  await set('ann', endingIn(Date.now() + 86_400_000));
  const map = sharedMap(node, 'sessions');
  const { version } = map.entry('ann') ?? {};
  const touch = promisify(store.touch.bind(store));
  const end = map.entry('ann')?.expiresAt ?? 0;
  await touch('ann', endingIn(end + 600_000));
  t.is((await map.fetch('ann'))?.version, version, 'a touch that adds less than a hundredth is no write');
  await touch('ann', endingIn(end + 1_200_000));
  t.is(map.entry('ann')?.version, version, 'nobody waits for a touch that adds little');
  t.not((await map.fetch('ann'))?.version, version);
  await touch('ann', endingIn(2 * end - Date.now()));
  t.true((map.entry('ann')?.expiresAt ?? 0) > end + 3_600_000, 'a touch that adds much is awaited');
  const later = map.entry('ann')?.expiresAt ?? 0;
  await touch('ann', endingIn(later - 60_000));
  t.true((map.entry('ann')?.expiresAt ?? Infinity) < later, 'a touch that takes a little away is awaited');
  await set('ann', Object.assign(copy, endingIn(1)));
  t.false(map.has('ann'), 'a copy whose cookie is over ends the session');
});

test.serial('a touch that nobody waits for does not undo a shorter end that is saved meanwhile', async (t) => {
  const node = system(t, present.memoryHub(), 'a');
  const [store, map] = [new SessionStore(node), sharedMap<string>(node, 'sessions')];
  const endingIn = (millis: number) => ({ cookie: { originalMaxAge: millis, expires: new Date(Date.now() + millis) } });
  await promisify(store.set.bind(store))('ann', endingIn(3_600_000));
  const short = JSON.stringify(endingIn(60_000));
  // the save is ordered before the touch, and this replica has not applied it yet
  const saved = map.set('ann', short, { ttl: 60_000 });
  await promisify(store.touch.bind(store))('ann', endingIn(3_700_000));
  await Promise.all([saved, map.update('ann', (json) => json ?? '')]);
  t.is((await map.fetch('ann'))?.value, short);
});

test.serial('a touch moves the end of the stored cookie, and of nothing that has ended', async (t) => {
  const store = new SessionStore(system(t, present.memoryHub(), 'a'));
  const get = promisify(store.get.bind(store));
  const touch = promisify(store.touch.bind(store));
  const cookieFor = (millis: number) => ({ originalMaxAge: 60_000, expires: new Date(Date.now() + millis) });
  await promisify(store.set.bind(store))('ann', { visits: 1, cookie: cookieFor(60_000) });
  const cookie = cookieFor(120_000);
  await Promise.all([touch('ann', { visits: 2, cookie }), touch('gone', { cookie })]);
  t.is(JSON.stringify([await get('ann'), await get('gone')]), JSON.stringify([{ visits: 1, cookie }, null]));
  await t.notThrowsAsync(touch('ann', { cookie: cookieFor(NaN) }), 'express-session reports an invalid date itself');
});
