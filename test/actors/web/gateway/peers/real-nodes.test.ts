/** Peers on real clocks and sockets. */
import { AsyncLocalStorage } from 'node:async_hooks';
import test from 'ava';
import { start } from 'nact';
import * as present from '../../../../../actors/index.js';
import { peersOf } from '../../../../../actors/web/gateway/peers/peers.js';
import { first, patient, rememberingLogger } from '../../../../harness/systems.js';
import { eventually, freshDomain } from '../../../../harness/waiting.js';
import { entry, Tab } from './gateways.js';

test.serial("peers work outside of requests' contexts", async (t) => {
  const domain = freshDomain();
  const { logger, lines } = rememberingLogger();
  const node = async (name: string) => {
    const system = start(present.groups({ domain, name, logger, ...patient }));
    t.teardown(() => present.leaveDomain(system));
    await present.ready(system);
    return system;
  };
  const system = await node('a');
  const a = peersOf(present.environment(system));
  const b = peersOf(present.environment(await node('b')));
  const request = new AsyncLocalStorage<string>();
  const contexts: unknown[] = [];
  const note = (): void => void contexts.push(request.getStore());
  const tab = new Tab(a);
  await request.run('ann', async () => {
    a.board.changes('hall').subscribe(note);
    a.board.hold('hall', entry('ann'));
    await eventually(async () => (await b.board.entries('hall')).length === 1, 'the entry');
    let tries = 0;
    for (const { rides } of [a, b]) {
      await eventually(async () => {
        const sink = await rides.open(tab.offer.address, `r${++tries}`);
        if (!sink) return false;
        sink.onClose = note;
        sink.onDrain = () => {
          note();
          sink.end();
        };
        return !sink.write('x'.repeat(5_000_000));
      }, 'a ride');
    }
  });
  await eventually(() => contexts.length === 5 && a.rides.size === 1, 'all handlers');
  t.deepEqual(new Set(contexts), new Set([undefined]));
  t.deepEqual(
    Array.from(tab.texts.values(), ({ length }) => length),
    [5_000_000, 5_000_000],
  );
  t.is((await first(present.domain(system).views, () => true)).nodes.length, 2);
  t.deepEqual(
    lines.filter((line) => /^(warn|error).*(gateway|direct)/.test(line)),
    [],
  );
});
