/** The checker reads the traces of a running domain one after the other, while they grow. */
import { spawn, spawnSync } from 'node:child_process';
import { createWriteStream, readFileSync } from 'node:fs';
import { once } from 'node:events';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

/** A domain of two whose traces are read while one of them goes on; `read`: with the files, a pipe between them. */
async function whileReading<T>(t: ExecutionContext, read: (files: readonly string[]) => Promise<T>) {
  const stage = stageOf(t);
  const [sender, pause, receiver] = ['a.jsonl', 'pause', 'b.jsonl'].map((name) => path.join(stage.folder, name)) as [
    string,
    string,
    string,
  ];
  const domain = freshDomain();
  const a = startMember(stage, 'a', domain, ['--trace', sender]);
  const b = startMember(stage, 'b', domain, ['--trace', receiver]);
  await Promise.all([a.view(['a', 'b']), b.view(['a', 'b'])]);
  await a.run('send 10');
  t.is(spawnSync('mkfifo', [pause]).status, 0);
  const reading = read([sender, pause, receiver]);
  // it opens once the sender's trace is read, and is read until it is closed
  const gate = createWriteStream(pause);
  await once(gate, 'open');
  t.like(await a.run('send 100'), { stable: 100 });
  gate.end();
  return { receiver, result: await reading };
}

test.serial(
  "check leaves out, and counts, deliveries of messages that were sent after it read the sender's trace",
  async (t) => {
    const { receiver, result } = await whileReading(t, (files) => runCli('check', ...files, '--json'));
    const { code, stdout, stderr } = result;
    t.is(code, 0, stdout + stderr);
    const report = JSON.parse(stdout) as { growing: string[]; later: number; antecedents: Record<string, number> };
    t.deepEqual(report.growing, [receiver]);
    t.true(report.later >= 100);
    t.true((report.antecedents['NO-CREATE'] ?? 0) >= 20, 'what was there before is checked');
  },
);

test.serial(
  "the page of the traces leaves out deliveries of messages that were sent after it read the sender's trace",
  async (t) => {
    const { result: url } = await whileReading(t, async (files) => {
      const child = spawn(process.execPath, [cli, 'watch', '--web', ...files], { stdio: ['ignore', 'pipe', 'ignore'] });
      t.teardown(() => child.kill('SIGKILL'));
      const [line] = (await once(child.stdout, 'data')) as [Buffer];
      return String(line).trim();
    });
    const sent = await (await fetch(`${url}file?name=a.jsonl`)).text();
    const delivered = await (await fetch(`${url}file?name=b.jsonl`)).text();
    const count = (text: string, event: string) => text.split(`"e":"${event}"`).length - 1;
    t.is(count(sent, 'send'), 10);
    t.is(count(delivered, 'deliver'), 10);
  },
);

/** Whether a process has seen a domain of two, and has measured its buffers since its last event and found them empty. */
function isAtRest(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  const domain = text.match(/"e":"view","g":"\$domain".*/g)?.at(-1) ?? '';
  return /"m":\["[^"]+","[^"]+"\]/.test(domain) && /"e":"gauge","unstable":0,.*\n$/.test(text);
}

test.serial('a run that ended well passes the liveness checks, though members were killed or left', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const names = ['a', 'b', 'c', 'd'];
  const files = names.map((name) => path.join(stage.folder, `${name}.jsonl`));
  const members = names.map((name, i) => startMember(stage, name, domain, ['--trace', files[i] as string]));
  await Promise.all(members.map((member) => member.view(names)));
  const [a, b, c, d] = members as [MemberProcess, MemberProcess, MemberProcess, MemberProcess];
  await a.run('send 10');
  d.child.kill('SIGKILL');
  await Promise.all([a, b, c].map((member) => member.view(['a', 'b', 'c'], member.events.length)));
  c.child.kill('SIGTERM');
  await Promise.all([a, b].map((member) => member.view(['a', 'b'], member.events.length)));
  await b.run('send 10');
  // the other member has received them all, and delivers them a moment later
  const count = () => readFileSync(files[0] as string, 'utf8').split('"e":"deliver"').length - 1;
  await eventually(() => count() === 20, 'all deliveries');
  // DRAIN judges the last gauge, and members write one a second
  await eventually(() => files.slice(0, 2).every(isAtRest), 'gauges of empty buffers after the last events');
  const check = async (...flags: string[]) => {
    const { code, stdout } = await runCli('check', '--quiesced', ...flags, ...files);
    t.is(code, 0, stdout);
  };
  await check('--expect', 'LIVE-VIEW,LIVE-DEL,DRAIN');
  for (const { child, exited } of [a, b]) {
    child.kill('SIGTERM');
    await exited;
  }
  await check();
});
