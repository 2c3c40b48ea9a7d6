/** Socket.IO servers in real processes: deploys, and a kill. */
import test, { type ExecutionContext } from 'ava';
import { type Remote, startRemote } from '../../../harness/remote.js';
import { stageOf } from '../../../harness/stage.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import type { App, Assignment } from './socket-io-app.js';
import { msgpack, Roamer } from './socket-io-stage.js';

interface Process extends Remote<App> {
  readonly url: string;
  readonly roamer: Roamer;
}

const today = 'nact-groups/socket.io';

/** Starts a server, and connects a client as soon as it listens. */
async function start(t: ExecutionContext, assignment: Assignment): Promise<Process> {
  const remote = startRemote<App>(
    stageOf(t),
    assignment.name,
    new URL('socket-io-app.js', import.meta.url),
    assignment,
  );
  const url = await remote.call('url', null);
  const roamer = new Roamer(t, assignment.isMsgpack ? { parser: msgpack } : {});
  await roamer.visit(url);
  return { ...remote, url, roamer };
}

/** Has each server use everything, and checks that all servers and clients take part. */
async function actAsOne(t: ExecutionContext, servers: readonly Process[]): Promise<void> {
  const names = servers.map(({ name }) => name);
  for (const server of servers) {
    await server.call('join', null);
    await server.call('emit', server.name);
    t.deepEqual(await server.call('echo', null), Array.from(names).fill(server.name));
    t.deepEqual(await server.call('sockets', null), names);
    t.deepEqual(await server.call('who', null), names.toSpliced(names.indexOf(server.name), 1));
  }
  for (const { roamer } of servers) t.deepEqual(roamer.news.splice(0), names);
}

for (const isMsgpack of [false, true]) {
  test.serial(`servers act as one during a deploy${isMsgpack ? ', with msgpack' : ''}`, async (t) => {
    const domain = freshDomain();
    const startOf = (name: string) => start(t, { domain, name, module: today, isMsgpack });
    const a = await startOf('a');
    await a.call('sockets', null);
    const [b, c] = await Promise.all([startOf('b'), startOf('c')]);
    await actAsOne(t, [a, b, c]);

    b.roamer.deafen();
    await a.call('emit', 1);
    await b.call('close', null);
    await a.call('emit', 2);
    t.true(await b.roamer.visit(c.url));
    t.deepEqual(b.roamer.news, [1, 2]);
    await a.call('close', null);
    t.true(await a.roamer.visit(c.url), 'the old server hands its sessions over');
    await c.call('close', null);
    await eventually(() => [a, b, c].every(({ child }) => child.exitCode === 0), 'the processes end by themselves');
  });
}

test.serial('after a kill, a client that was away is recovered, and one that was connected is told', async (t) => {
  const domain = freshDomain();
  const startOf = (name: string) => start(t, { domain, name, module: today, isMsgpack: false });
  const a = await startOf('a');
  const b = await startOf('b');
  const away = new Roamer(t);
  await away.visit(b.url);
  await a.call('join', null);
  await a.call('emit', 0);
  await a.call('echo', null);
  away.deafen();
  await b.call('emit', 1);
  away.drop();
  await eventually(async () => (await a.call('sockets', null)).length === 2, 'the loss is noticed');
  // a backup takes three questions, one after the other; these take longer
  for (let i = 0; i < 10; i++) await Promise.all([a.call('who', null), b.call('who', null)]);
  await a.call('emit', 2);
  b.child.kill('SIGKILL');
  await b.exited;
  const c = await startOf('c');
  await c.call('emit', 3);
  const { id, memory } = away;
  t.deepEqual([await away.visit(c.url), away.id, away.news], [true, id, [0, 1, 2, 3]]);
  t.false(await b.roamer.visit(c.url));
  t.deepEqual(await a.call('sockets', null), ['a', 'b', 'c', 'c']);
  c.child.kill('SIGKILL');
  await c.exited;
  t.false(await new Roamer(t).visit(a.url, memory), 'the copy has ended with its session');
});
