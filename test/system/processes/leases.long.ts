/** Reads under a lease in real processes: after SIGSTOP, after a sleep, and beside nodes of earlier releases. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { type Stage, stageOf } from '../../harness/stage.js';
import { eventually, freshDomain, patience, within } from '../../harness/waiting.js';
import type { Order, Readings } from './lease-node.js';
import { compile, previousRelease, secondRelease } from './release.js';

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

const previous = previousRelease();
for (const [release, commit] of [
  ['0.1.0', 'why' in previous ? '' : previous.commit],
  ['0.2.0', secondRelease],
] as const) {
  test.serial(`beside a node of ${release}, reads go through the group and stay right`, async (t) => {
    if ('why' in previous) {
      t.log(`not tried with an earlier release: ${previous.why}`);
      t.pass();
      return;
    }
    const dist = compile(t, commit);
    const { stage, domain, nodes } = await startAll(t, 'ab');
    const [a, b] = [nodes[0]!, nodes[1]!];
    const leasedAtB = () => readFileSync(path.join(stage.folder, 'b.jsonl'), 'utf8').split('"e":"leased"').length - 1;
    // the older node hears requests for leases while it joins
    for (const node of nodes) await node.untilLease();
    const older = await startNode(stage, domain, 'o', dist);
    for (const { ask } of [a, b, older]) await ask({ kind: 'view', members: 3 });

    const before = leasedAtB();
    t.true(before > 0);
    for (let value = 1; value <= 30; value++) {
      await (value % 2 === 0 ? a : older).ask({ kind: 'write', value });
      for (const { ask } of [b, older]) t.is(await ask<number>({ kind: 'register' }), value);
      t.false(await b.ask<boolean>({ kind: 'lease' }));
    }
    t.is(leasedAtB(), before);
    const complaints = (await older.ask<string[]>({ kind: 'log' })).filter((line) => /^(error|warn) /.test(line));
    t.log(complaints);
    t.deepEqual(
      complaints.filter((line) => /^error |malformed/i.test(line)),
      [],
    );

    await older.ask({ kind: 'leave' });
    await b.untilLease();
    t.is(await b.ask<number>({ kind: 'register' }), 30);
  });
}
