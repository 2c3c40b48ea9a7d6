/** `nact-groups force` during an upgrade: either release's command line forces the other's nodes on. */
import path from 'node:path';
import test from 'ava';
import { run } from '../../harness/commands.js';
import { isActive, startMember } from '../../harness/member-process.js';
import { freePort } from '../../harness/ports.js';
import { cli, stageOf } from '../../harness/stage.js';
import { sweep } from '../../harness/tiers.js';
import { freshDomain, eventually } from '../../harness/waiting.js';
import { cliOf, lastRelease, needing } from './release.js';

for (const isNodeOld of sweep([true, false])) {
  for (const place of sweep(['wedged', 'outside'])) {
    const [ofCommand, ofNode] = isNodeOld ? ['this release', lastRelease] : [lastRelease, 'this release'];
    needing(test.serial, lastRelease)(`${ofCommand} forces on a node of ${ofNode} that is ${place}`, async (t) => {
      t.timeout(180_000);
      const [stage, domain, old] = [stageOf(t), freshDomain(), cliOf(lastRelease)];
      const programs = isNodeOld ? { a: cli, b: old } : { a: old, b: cli };
      const listen = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
      const way = ['--transport', 'tcp', '--seeds', Object.values(listen).join()];
      const member = (name: 'a' | 'b') => {
        const disk = place === 'outside' ? ['--directory', path.join(stage.folder, name)] : [];
        const flags = [...way, ...disk, '--listen', listen[name], '--quorum', 'majority'];
        return startMember(stage, name, domain, flags, { program: programs[name] });
      };
      const command = (...args: string[]) =>
        run(process.execPath, [programs.a, ...args, '--domain', domain, '--listen', '127.0.0.1:0', ...way]);
      const a = member('a');
      await a.view(['a']);
      let b = member('b');
      await b.event(isActive, 'state');
      await b.run('set tea 5');
      const beforeKill = b.events.length;
      a.child.kill('SIGKILL');
      await b.event(({ status }) => status === 'wedged', 'wedge', beforeKill);
      if (place === 'outside') {
        b.child.kill('SIGKILL');
        await b.exited;
        b = member('b');
        await eventually(() => b.log.some((line) => line.includes('the restart waits')), 'the wait for a');
        const listed = await command('group', 'list', '--wait', '2');
        t.is(listed.code, 1, 'the admin RPC finds no such node');
      }

      const from = b.events.length;
      const forced = await command('force', '--yes', '--json', '--wait', '60');
      t.is(forced.code, 0, forced.stderr);
      t.like(JSON.parse(forced.stdout.split('\n')[0] ?? ''), { event: 'plan', place, nodes: ['b'] });
      await b.event(isActive, 'new life', from);
      t.like(await b.run('set rum 1'), { ok: true });
      t.like(await b.run('get tea'), { value: '5' });
    });
  }
}
