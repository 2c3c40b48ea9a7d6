/** `nact-groups watch` on a real domain: changes as lines, a page, and how it ends. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import path from 'node:path';
import test from 'ava';
import { runWatch, type WatchCommand } from '../../../actors/operations/cli/watch.js';
import { runCli } from '../../harness/commands.js';
import { startEventProcess, type Event, type EventProcess } from '../../harness/event-process.js';
import { startMember } from '../../harness/member-process.js';
import { cli, stageOf, type Stage } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

/** Starts `nact-groups watch`. */
function watch(stage: Stage, ...args: string[]): EventProcess {
  return startEventProcess(stage, 'watch', process.execPath, [cli, 'watch', ...args, '--json']);
}

/** Tells the command to end. Resolves with its exit status. */
function end({ child, exited }: EventProcess): Promise<number | string> {
  child.kill('SIGTERM');
  return exited;
}

test.serial('watch shows nodes, views with their causes, and rates', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const a = startMember(stage, 'a', domain);
  await a.view(['a']);
  const watching = watch(stage, '--domain', domain, '--name', 'w');
  const isView = (members: string) => (line: Event) =>
    line['event'] === 'view' && (line['members'] as string[]).map((id) => id[0]).join('') === members;
  await watching.event(isView('a'), 'view of a');
  const b = startMember(stage, 'b', domain);
  await watching.event((line) => isView('ab')(line) && line['cause'] === 'joined: b', 'view of both');
  a.command('send 100000 --rate 200');
  await watching.event((line) => line['event'] === 'rates' && (line['multicasts'] as number) > 20, 'rates');
  b.child.kill('SIGKILL');
  await watching.event((line) => line['event'] === 'node' && line['change'] === 'gone', 'b gone');
  await watching.event((line) => isView('a')(line) && line['cause'] === 'failed: b', 'view of a alone');
  // the watcher may print that view before the member does
  await a.event(({ event, cause }) => event === 'view' && cause === 'failed: b', 'view without b');
  const from = a.events.length;
  a.command('stop');
  // who looks is no node
  const stat = await a.run('stat');
  t.is(stat['nodes'], 1);
  t.is(await end(watching), 0);
  t.false(a.events.slice(from).some(({ event }) => event === 'view'));
});

test.serial('watch names the missing nodes of a domain without a quorum', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const majority = ['--quorum', 'majority'];
  const a = startMember(stage, 'a', domain, majority);
  await a.view(['a']);
  const b = startMember(stage, 'b', domain, majority);
  await b.view(['a', 'b']);
  a.child.kill('SIGKILL');
  await b.event((line) => line['status'] === 'wedged', 'b is wedged');
  const watching = watch(stage, '--domain', domain);
  await watching.event(({ event, lack }) => event === 'quorum' && /a#\d+ missing/.test(String(lack)), 'what it lacks');
  await watching.event(({ event, group }) => event === 'view' && group === 'g', 'its group');
  t.is(await end(watching), 0);
});

test.serial(
  'watch shows a domain that is bootstrapped anew as another one, and repeats nothing of the first',
  async (t) => {
    const stage = stageOf(t);
    const domain = freshDomain();
    const a = startMember(stage, 'a', domain);
    await a.view(['a']);
    const watching = watch(stage, '--domain', domain);
    const isViewOfIncarnation =
      (name: string) =>
      ({ event, members }: Event) =>
        event === 'view' && String(members).startsWith(`${name}#`);
    await watching.event(isViewOfIncarnation('a'), 'first view');
    await a.run('exit').catch(() => undefined);
    const b = startMember(stage, 'b', domain);
    await b.view(['b']);
    await watching.event(isViewOfIncarnation('b'), 'view of the new domain');
    t.is(watching.events.filter(isViewOfIncarnation('a')).length, 1);
    t.is(await end(watching), 0);
  },
);

test.serial('watch serves a page of the domain', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const a = startMember(stage, 'a', domain);
  await a.view(['a']);
  const watching = watch(stage, '--domain', domain, '--web');
  await watching.event(({ event }) => event === 'listening', 'its address');
  const url = String(watching.events[0]?.['url']);
  t.regex(await (await fetch(url)).text(), /<title>nact-groups inspector/);
  const events = await fetch(`${url}events`);
  const reader = (events.body as ReadableStream<Uint8Array<ArrayBuffer>>)
    .pipeThrough(new TextDecoderStream())
    .getReader();
  let text = '';
  // it is no member, and yet the picture begins with the view that stands
  const isWhole = () => /event: snapshot\ndata: .*"name":"g"/.test(text) && /"e":"view","g":"g"/.test(text);
  while (!isWhole()) text += (await reader.read()).value ?? t.fail('it ended');
  await reader.cancel();
  t.is(await end(watching), 0);
});

test.serial('watch refuses options that do not fit together, and names ones that do', async (t) => {
  const flags = { transport: 'udp', port: 0, host: '127.0.0.1' } as const;
  const stage = stageOf(t);
  const trace = (name: string, text: string) => {
    const file = path.join(stage.folder, name);
    writeFileSync(file, text);
    return file;
  };
  const cases: [string[], Partial<WatchCommand>, RegExp][] = [
    [[], {}, /--domain NAME/],
    [['a.jsonl'], {}, /--web.*nact-groups check/],
    [['a.jsonl'], { web: true, domain: 'd' }, /either traces or --domain/],
    [['a.jsonl', 'b/a.jsonl'], { web: true }, /the same file name/],
    [['/nowhere.jsonl'], { web: true }, /ENOENT.*nowhere/],
    [[trace('bad.jsonl', '{"t":1}\n')], { web: true }, /bad\.jsonl:1: /],
    [[trace('empty.jsonl', '')], { web: true }, /no records in it/],
  ];
  for (const [traces, options, message] of cases) {
    await t.throwsAsync(runWatch(traces, { ...flags, ...options }), { message });
  }
  const [refused, script] = await Promise.all([runCli('watch', '--port', '70000'), runCli('completion', 'bash')]);
  t.is(refused.code, 2);
  t.is(script.code, 0);
  t.regex(script.stdout, /'watch'\) words='[^']*--web/);
  t.regex(script.stdout, /'bench'\) words='rates bars [^']*--sizes/, 'the benchmarks say what they take');
  t.regex(script.stdout, /'bench idle --groups'\)/);
});

test.serial('watch ends if its port is taken, and leaves nothing open', async (t) => {
  const taken = createServer().listen(0, '127.0.0.1');
  t.teardown(() => taken.close());
  await once(taken, 'listening');
  const { port } = taken.address() as AddressInfo;
  const { code, stderr } = await runCli('watch', '--domain', freshDomain(), '--web', '--port', String(port));
  t.is(code, 1);
  t.regex(stderr, new RegExp(`^error: .*${port}`));
});
