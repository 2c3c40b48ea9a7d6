/** `node.js LIBRARY DOMAIN DIRECTORY NAME NODES` has accounts, in any release. Each line of its input is a command. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { start } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import type * as Core from '../../../../../actors/index.js';
import type * as Objects from '../../../../../actors/objects/index.js';
import { servedTablets } from '../../../../../actors/storage/store/keeping/stored-state.js';
import { thisTree } from '../../../../system/processes/release.js';

const [library = '', domain = '', directory = '', name = '', nodes] = process.argv.slice(2);
const load = (file: string): Promise<unknown> => import(pathToFileURL(join(library, 'actors', file)).href);
const core = (await load('index.js')) as typeof Core;
const { callAs, defineObject, spawnObjects } = (await load('objects/index.js')) as typeof Objects;

const textOf = (key: string): string => ''.padEnd(2000, `<${key}>`);
const account = defineObject({
  state: () => ({ text: '', sum: 0 }),
  methods: {
    open(ctx): string {
      ctx.state.text += textOf(ctx.key);
      ctx.after(86_400_000, this).add();
      return `opened ${ctx.key}`;
    },
    add: (ctx): number => ++ctx.state.sum,
    sum: ({ key, state }): number => (state.text === textOf(key) ? state.sum : -1),
  },
});
/** Release 0.5.0 keeps the forms of 0.4.0 with `switchWhen`. Release 0.4.0 has neither option. */
const limits = { cacheBytesMax: 512 * 1024 };
const newer = 'switchRelease' in core ? { switchWhen: 'told', limits } : library === thisTree && { limits };
const system = start(core.groups({ domain, directory, name, voters: Number(nodes), ...newer }));
const accounts = spawnObjects(system, account, 'accounts', { durable: true, shards: 3 });
const all = Array.from({ length: 900 }, (_, n) => accounts.of(`${n}`));
const tell = (event: string, value?: unknown): void => console.log(JSON.stringify({ event, value }));

const tablets = () => [...hostOf(system).members.values()].flatMap(({ replica }) => servedTablets(replica.state));
const logs = () => [...(hostOf(system).disk?.wals.values() ?? [])];
const moments: Record<string, () => boolean> = {
  converted: () => tablets().length > 0,
  creating: () => readdirSync(join(directory, name)).some((file) => file.includes('.rows')),
  flushed: () => tablets().some(({ base }) => base),
  named: () => logs().some(({ current }) => current?.cursor.volumes.length),
};

/** Kills the engine's process too, where the system lists it. */
function dieAt(moment: string): void {
  if (!moments[moment]!()) return void setTimeout(dieAt, 0, moment);
  const list = `/proc/self/task/${process.pid}/children`;
  const children = existsSync(list) ? (readFileSync(list, 'utf8').match(/\d+/g) ?? []) : [];
  for (const pid of [...children, process.pid]) process.kill(Number(pid), 'SIGKILL');
}

const commands: Record<string, (argument: string) => Promise<unknown>> = {
  open: () => Promise.all(all.map((each) => callAs(each, { idempotencyKey: 'open' }).open())),
  sums: () => Promise.all(all.map((each) => each.sum())),
  count: () => accounts.count(),
  async migrate(moment) {
    dieAt(moment);
    for (;;) tell('added', await Promise.all(all.slice(0, 50).map((each) => each.add())));
  },
};
createInterface({ input: process.stdin }).on('line', (line) => {
  const [command = '', argument = ''] = line.split(' ');
  void commands[command]!(argument).then((value) => tell(command, value));
});
