/** The larger examples, each in several real processes. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { run, shows, type Running } from '../../harness/examples.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

test.serial('the leaderboard announces a new leader once, and all boards are equal', async (t) => {
  const domain = freshDomain();
  const boards = ['ann', 'bob', 'cid'].map((name, i) => run(t, 'leaderboard', domain, name, String(i + 2)));
  for (const board of boards) await shows(board, / sees \[/);
  const announced = boards.flatMap(({ output }) => output.match(/new leader: .*/g) ?? []);
  t.is(new Set(announced).size, announced.length);
  t.true(announced.some((line) => line.startsWith('new leader: cid')));
  for (const { child } of boards) child.kill('SIGTERM');
});

test.serial('the chat room shows lines, whispers, who is there and who was lost', async (t) => {
  const domain = freshDomain();
  const [ann, bob, cid] = ['ann', 'bob', 'cid'].map((name) => run(t, 'presence', domain, name)) as [
    Running,
    Running,
    Running,
  ];
  for (const each of [ann, bob, cid]) await shows(each, /here: .*, .*, /);
  ann.child.stdin?.write('hello all\n@bob psst\n');
  for (const each of [ann, bob, cid]) await shows(each, 'ann: hello all');
  await shows(bob, 'ann whispers: psst');
  ann.child.stdin?.write('@dan a secret\n@dan\ngood night\n');
  await shows(ann, /dan is not here\n.*dan is not here\n/);
  for (const each of [ann, bob, cid]) {
    await shows(each, 'ann: good night');
    t.false(each.output.includes('secret') || each.output.includes('@'));
  }
  t.false(cid.output.includes('psst'));
  cid.child.kill('SIGKILL');
  await shows(ann, 'cid was lost');
  bob.child.kill('SIGTERM');
  await shows(ann, 'bob left');
  ann.child.stdin?.end();
  for (const { child } of [ann, bob]) if (child.exitCode === null) await once(child, 'exit');
  t.deepEqual([ann.child.exitCode, bob.child.exitCode], [0, 0]);
});

test.serial('the phone book answers a client that is no member, whichever member dies', async (t) => {
  const domain = freshDomain();
  const [ann, bob, cid] = ['ann', 'bob', 'cid'].map((name) => run(t, 'phone-book', domain, 'serve', name)) as [
    Running,
    Running,
    Running,
  ];
  for (const each of [ann, bob, cid]) await shows(each, /held by .*, .*, /);
  const set = run(t, 'phone-book', domain, 'ask', 'dora', '4711');
  await shows(set, /dora has 4711\n.*dora has 4711\n/);
  await shows(run(t, 'phone-book', domain, 'ask', 'dora', 'none'), 'none is no number');
  bob.child.kill('SIGKILL');
  const get = run(t, 'phone-book', domain, 'ask', 'dora');
  await shows(get, /dora has 4711\n.*dora has 4711\n/);
  for (const { child } of [ann, cid]) child.kill('SIGTERM');
  t.pass();
});

test.serial('the search gives the work of a process that dies to the others', async (t) => {
  const domain = freshDomain();
  const [ann, bob, cid] = ['ann', 'bob', 'cid'].map((name) => run(t, 'search', domain, name, '40')) as [
    Running,
    Running,
    Running,
  ];
  for (const each of [ann, bob, cid]) await shows(each, 'of 3\n');
  cid.child.kill('SIGKILL');
  for (const each of [ann, bob]) {
    await shows(each, 'of 2\n');
    // all numbers below 800,000 whose SHA-256 begins so
    await shows(each, 'found: 596138 665782\n');
    each.child.kill('SIGTERM');
  }
  t.pass();
});

test.serial('a process of the search leaves properly when it is told to end', async (t) => {
  const domain = freshDomain();
  const [ann, bob] = ['ann', 'bob'].map((name) => run(t, 'search', domain, name, '100000')) as [Running, Running];
  for (const each of [ann, bob]) await shows(each, 'of 2\n');
  ann.child.kill('SIGTERM');
  await shows(bob, 'left: ann');
  if (ann.child.exitCode === null) await once(ann.child, 'exit');
  t.is(ann.child.exitCode, 0);
});

test.serial('the workers share work among threads and processes, and survive the death of one', async (t) => {
  const workers = run(t, 'workers', freshDomain(), '100000');
  await shows(workers, /\n9592 primes below 100000\n[^]*\n9592 primes below 100000, one process killed meanwhile\n/);
  const counts = workers.output.match(/^(thread|process)-[12]: [1-9]\d*$/gm) ?? [];
  t.is(new Set(counts.slice(0, 4).map((line) => line.split(':')[0])).size, 4);
  t.false(counts.slice(4).some((line) => line.startsWith('process-1')));
  await once(workers.child, 'exit');
});

test.serial('the workers leave no process behind when their main program is killed', async (t) => {
  const { child, output } = run(t, 'workers', freshDomain(), '1000000000');
  const pid = String(child.pid);
  const members = () => readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g) ?? [];
  await eventually(
    () => members().length === 2,
    () => output,
  );
  const left = members().map(Number);
  child.kill('SIGKILL');
  const incarnations = (pid: number) => {
    try {
      return process.kill(pid, 0);
    } catch {
      return false;
    }
  };
  await eventually(
    () => !left.some(incarnations),
    () => `${left.filter(incarnations).join(', ')} still there`,
  );
  t.pass();
});

test.serial('telemetry shows an order and its deliveries in three processes as one trace', async (t) => {
  const domain = freshDomain();
  const shops = ['ann', 'bob', 'cid'].map((name) => run(t, 'telemetry', domain, name, '3'));
  for (const shop of shops) await shows(shop, /applies 5 tea in trace [0-9a-f]{32}\n[\s\S]*process stock/);
  const traces = new Set(shops.map(({ output }) => /in trace (\S+)/.exec(output)?.[1]));
  t.is(traces.size, 1);
  const sender = shops.find(({ output }) => output.includes('send stock')) as Running;
  await shows(sender, 'POST /orders');
  sender.child.kill('SIGTERM');
  await shows(sender, 'nact_groups.view.changes');
  for (const { child } of shops) child.kill('SIGTERM');
});

test.serial('orders: the timer of a killed process fires once at the next', async (t) => {
  const domain = `orders-${process.pid}`;
  const ann = run(t, 'orders', domain, 'ann');
  await shows(ann, "ann's good card: paid");
  const bob = run(t, 'orders', domain, 'bob');
  await shows(bob, "bob's good card: paid");
  ann.child.kill('SIGKILL');
  await shows(bob, "bob's blocked card: expired");
  t.deepEqual(bob.output.match(/\w+'s blocked card: \w+/g), [
    "ann's blocked card: expired",
    "bob's blocked card: expired",
  ]);
});

test.serial('carts: a fourth process takes its share, and no cart loses an item when two are killed', async (t) => {
  const start = (name: string) => run(t, 'carts', `carts-${process.pid}`, name);
  const [one, two, three, four] = [start('one'), start('two'), start('three'), start('four')];
  for (const each of [one, two, three, four]) await shows(each, 'holds 12 of 16 shards, among 4');
  const owners = Array.from({ length: 20 }, (_, n) => `owner${n}`);
  one.child.stdin?.write(owners.map((owner) => `${owner} tea\n`).join(''));
  await shows(one, 'owner19 has tea');
  for (const { child } of [one, two]) child.kill('SIGKILL');
  await shows(four, 'holds 16 of 16 shards, among 2');
  four.child.stdin?.write(owners.map((owner) => `${owner} rum\n${owner} pay\n${owner}\n`).join(''));
  await shows(four, 'owner19 has nothing');
  t.deepEqual(
    four.output.match(/\w+ pays .*/g),
    owners.map((owner) => `${owner} pays for tea, rum`),
  );
});
