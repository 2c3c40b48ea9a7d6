/** Reads under a lease in real processes: after SIGSTOP, and after a sleep. */
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { type Stage, stageOf } from '../../harness/stage.js';
import { eventually, freshDomain, patience, within } from '../../harness/waiting.js';
import type { Order, Readings } from './lease-node.js';

const program = fileURLToPath(new URL('lease-node.js', import.meta.url));

/** Starts a process. It takes one order at a time. */
async function startNode(stage: Stage, domain: string, name: string, ...dist: string[]) {
  const child = stage.start(name, process.execPath, [program, domain, name, stage.folder, ...dist], { ipc: true });
  async function answer<Result>(what: string): Promise<Result> {
    const [message] = (await within(patience, what, once(child, 'message'))) as [{ result: Result; error?: string }];
    if (message.error !== undefined) throw new Error(`${what}: ${message.error}`);
    return message.result;
  }
  await answer(`the start of ${name}`);
  const ask = <Result = void>(order: Order): Promise<Result> => {
    child.send(order);
    return answer(`${name} on ${JSON.stringify(order)}`);
  };
  const untilLease = () => eventually(() => ask<boolean>({ kind: 'lease' }), `a lease at ${name}`);
  return { child, ask, untilLease };
}

async function startAll(t: ExecutionContext, names: string) {
  t.timeout(3 * patience);
  const [stage, domain] = [stageOf(t), freshDomain()];
  const nodes = await Promise.all([...names].map((name) => startNode(stage, domain, name)));
  await Promise.all(nodes.map(({ ask }) => ask({ kind: 'view', members: names.length })));
  return { stage, domain, nodes };
}

for (const isSleep of [false, true]) {
  const fault = isSleep ? 'a sleep, in which its monotonic clock stood still,' : 'SIGSTOP';
  test.serial(`a process that was excluded during ${fault} reads nothing old, and knows of a logout`, async (t) => {
    const { stage, nodes } = await startAll(t, 'abc');
    const [a, c] = [nodes[0]!, nodes[2]!];
    await a.ask({ kind: 'write', value: 1 });
    await c.untilLease();
    t.like(await c.ask<Readings>({ kind: 'read' }), { register: 1, map: 1, isLoggedIn: true });

    const waking = c.ask<Readings>({ kind: 'freeze', isSleep });
    await a.ask({ kind: 'view', members: 2 });
    await a.ask({ kind: 'write', value: 2, isEnd: true });
    c.child.kill('SIGCONT');
    const first = await waking;
    t.log(first);
    t.false(first.hasLease);
    t.true(first.register === 2 || first.register === 'refused');
    t.true(first.map === 2 || first.map === 'refused');
    t.not(first.isLoggedIn, true);

    for (const { ask } of [a, c]) await ask({ kind: 'view', members: 3 });
    await c.untilLease();
    t.like(await c.ask<Readings>({ kind: 'read' }), { register: 2, map: 2, isLoggedIn: false });
    const { code, stdout } = await runCli('check', '--one-machine', '--expect', 'LEASE', ...stage.traces());
    t.is(code, 0, stdout);
  });
}
