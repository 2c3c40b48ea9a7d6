/** Real processes on hosts of their own go on at both sides of a partition, take in a joiner at the minority, and merge. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { type Host, openNetwork, split, whyNoHosts } from '../../system/chaos/hosts.js';
import { runCli } from '../../harness/commands.js';
import { type EventProcess, startEventProcess } from '../../harness/event-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';

const program = fileURLToPath(new URL('pinning-node.js', import.meta.url));
const why = whyNoHosts();
if (why !== null) console.log(`cuts between real processes are not played: ${why}`);

/** Waits until each of the nodes pins a note in a view of just them. */
async function goOn(nodes: readonly EventProcess[], isPrimary: boolean): Promise<void> {
  const names = nodes.map(({ name }) => name).join('');
  for (const node of nodes)
    await node.event(
      ({ members, primary }) => members === names && primary === isPrimary,
      `a note among ${names}`,
      node.events.length,
    );
}

async function boardOf(node: EventProcess): Promise<unknown> {
  node.child.stdin?.write('board\n');
  return (await node.event(({ event }) => event === 'board', 'its board', node.events.length))['notes'];
}

for (const over of ['UDP', 'TCP']) {
  (why === null ? test : test.skip)(`over ${over} no note of either side is lost`, async (t) => {
    const [stage, domain] = [stageOf(t), freshDomain()];
    const network = openNetwork(stage, ['a', 'b', 'c', 'd']);
    const { hosts } = network;
    const start = (host: Host): EventProcess => {
      const mesh = over === 'TCP' ? [host, ...hosts].map(({ address }) => `${address}:7400`) : [];
      const args = [program, domain, host.name, path.join(stage.folder, `${host.name}.jsonl`), ...mesh];
      return startEventProcess(stage, host.name, host.prefix[0]!, [...host.prefix.slice(1), process.execPath, ...args]);
    };
    const nodes = hosts.slice(0, 3).map(start);
    await goOn(nodes, true);
    network.lose(split(hosts.slice(0, 2), hosts.slice(2)));
    await goOn(nodes.slice(0, 2), true);
    await goOn(nodes.slice(2), false);
    nodes.push(start(hosts[3]!));
    await goOn(nodes.slice(2), false);
    network.lose([]);
    await goOn(nodes, true);

    await Promise.all(nodes.map(boardOf));
    const pinned = nodes.flatMap(({ events }) => events.filter(({ event }) => event === 'pinned'));
    const all = pinned
      .map(({ note }) => String(note))
      .sort()
      .join(' ');
    for (const node of nodes) t.is(await boardOf(node), all);
    for (const { child } of nodes) child.kill('SIGKILL');
    await Promise.all(nodes.map(({ exited }) => exited));
    t.notRegex(nodes.flatMap(({ log }) => log).join('\n'), phrases('a bug', 'is not merged'));
    const { code, stdout } = await runCli(
      'check',
      '--expect',
      'SIDES,TRANSITIONAL,MERGE-ONCE,MERGE-ALL',
      ...stage.traces(),
    );
    t.is(code, 0, stdout);
  });
}
