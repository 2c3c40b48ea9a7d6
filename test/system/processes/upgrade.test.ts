/**
 * Nodes of the previous release and of this one in one domain, on real sockets. Nodes of either release are killed,
 * leave and join, and the last old one goes. Every property holds all the time.
 */
import path from 'node:path';
import test from 'ava';
import { runCli } from '../../harness/commands.js';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { cliOf, lastRelease, needing } from './release.js';
import { freshDomain } from '../../harness/waiting.js';

needing(test.serial, lastRelease)(
  'nodes of the previous release and of this one form one domain, whoever dies, leaves or comes',
  async (t) => {
    const old = cliOf(lastRelease);
    const stage = stageOf(t);
    const domain = freshDomain();
    const start = async (program: string, name: string, ...others: MemberProcess[]): Promise<MemberProcess> => {
      const member = startMember(stage, name, domain, ['--trace', path.join(stage.folder, `${name}.jsonl`)], {
        program,
      });
      const names = [...others.map((other) => other.name), name];
      await Promise.all([member, ...others].map((each) => each.view(names)));
      return member;
    };
    const said: [string, string][] = [];
    /** Everybody sets a key, and everybody has all of them. */
    const agree = async (...members: MemberProcess[]): Promise<void> => {
      for (const member of members) {
        const [key, value] = [`${member.name}${said.length}`, 'x'.repeat(100 * said.length + 1)];
        said.push([key, value]);
        t.true((await member.run(`set ${key} ${value}`))['ok']);
        t.true((await member.run('send 50 --size 300 --order total'))['ok']);
        t.true((await member.run('ask all who'))['ok']);
      }
      for (const member of members) {
        for (const [key, value] of said) {
          while ((await member.run(`get ${key}`))['value'] !== value);
        }
      }
      const digests = await Promise.all(members.map((member) => member.run('digest')));
      t.is(new Set(digests.map(({ digest }) => digest)).size, 1);
    };

    const a = await start(old, 'a');
    const b = await start(old, 'b', a);
    const c = await start(cli, 'c', a, b);
    await agree(a, b, c);
    // the oldest, which orders, is of the previous release
    a.child.kill('SIGKILL');
    await Promise.all([b, c].map((each) => each.view(['b', 'c'])));
    const d = await start(cli, 'd', b, c);
    await agree(b, c, d);
    // one of the previous release gets the state from any of the two
    const e = await start(old, 'e', b, c, d);
    await agree(b, c, d, e);
    b.command('exit');
    t.is(await b.exited, 0);
    await Promise.all([c, d, e].map((each) => each.view(['c', 'd', 'e'])));
    await agree(c, d, e);
    e.child.kill('SIGKILL');
    await Promise.all([c, d].map((each) => each.view(['c', 'd'])));
    await agree(c, d);
    for (const each of [c, d]) {
      each.command('exit');
      t.is(await each.exited, 0);
    }

    const traces = stage.traces();
    const { code, stdout } = await runCli('check', ...traces);
    t.is(code, 0, stdout);
  },
);
