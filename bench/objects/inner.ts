/** Methods with two inner calls and with none, beside the same in another version if one is given. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import { patienceMillis } from '../shards/cluster.js';
import { copies } from '../shards/counters/rows.js';
import type { InnerAssignment, InnerNode, Method } from './inner-node.js';
import { inTurns, type ObjectsPlan } from './measure.js';
import type { Claim } from './report.js';

type Host = Remote<InnerNode>;

/** One line of the report. */
interface Load {
  readonly what: string;
  readonly method: Method;
  readonly lanes: number;
}

const loads: readonly Load[] = [
  { what: 'µs with two inner calls', method: 'transfer', lanes: 1 },
  { what: '  for each of 48 under way', method: 'transfer', lanes: 48 },
  { what: 'µs with no inner call', method: 'add', lanes: 1 },
  { what: '  for each of 48 under way', method: 'add', lanes: 48 },
];

/** The lines for {@link measureInner}. */
export const innerClaims: readonly Claim[] = loads.map(({ what, method }, at) => ({
  what,
  sides: [at, loads.length + at],
  goal: ['<=', method === 'add' ? 1 : 2],
}));

/** The URL of the built folder `actors` in a package of any version. */
function libraryIn(folder: string): string {
  const main = createRequire(path.resolve(folder, 'package.json')).resolve('nact-groups');
  return new URL('.', pathToFileURL(main)).href;
}

/** The microseconds of this version for each load, and then those of the other version. */
export async function measureInner(
  plan: ObjectsPlan,
  isDurable: boolean,
  skip: (why: string) => void,
): Promise<number[][]> {
  if (!plan.against) skip('Skipped: another version of this package. It needs --against FOLDER.');
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-bench-'));
  const hosts: Host[] = [];
  const startDomain = async (library: string): Promise<Host> => {
    const network = privateNetwork();
    const directory = isDurable ? path.join(folder, String(hosts.length)) : undefined;
    for (let count = 1; ; count++) {
      const options = { name: `host-${count}`, directory };
      const assignment: InnerAssignment = { ...network, library, shards: plan.shards, options };
      const host = startRemote<InnerNode>(`host ${count}`, new URL('inner-node.js', import.meta.url), assignment);
      hosts.push(host);
      await host.call('settled', count, patienceMillis);
      if (count === copies) return host.call('open', null, patienceMillis).then(() => host);
    }
  };
  try {
    const own = new URL('../../actors/', import.meta.url).href;
    const other = plan.against && libraryIn(plan.against);
    const callers = [await startDomain(own), ...(other ? [await startDomain(other)] : [])];
    const byLoad: number[][][] = [];
    for (const load of loads)
      byLoad.push(
        await inTurns(
          plan,
          callers.map((host) => (millis) => timeOf(host, load, millis)),
        ),
      );
    return callers.flatMap((_, side) => byLoad.map((sides) => sides[side] as number[]));
  } finally {
    await Promise.all(hosts.map((host) => host.kill()));
    rmSync(folder, { recursive: true });
  }
}

async function timeOf(host: Host, { method, lanes }: Load, millis: number): Promise<number> {
  const from = performance.now();
  const { count, micros } = await host.call('run', { method, lanes, millis });
  return lanes === 1 ? micros : (1000 * (performance.now() - from)) / count;
}
