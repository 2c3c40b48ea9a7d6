/** The measurements. Each starts processes of its own, and gives one value for each side and round. */
import { setTimeout as sleep } from 'node:timers/promises';
import { millis } from '../clock.js';
import { MeasurementFailed } from '../crew.js';
import { inTurns } from '../objects/measure.js';
import { type Server, startServer } from '../peers/server.js';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import { mean, median, sum } from '../statistics.js';
import type { ClientsNode } from './member.js';
import type { Sent, ServerNode } from './node.js';
import {
  burstMillis,
  type ClientsAssignment,
  type ServerAssignment,
  servers,
  type System,
  type Watchers,
} from './work.js';

/** What is measured, and for how long. */
export interface GatewayPlan {
  readonly shards: number;
  readonly watchers: number;
  /** The watchers while a gateway is killed. */
  readonly clients: number;
  readonly rounds: number;
  /** For one side in one round. */
  readonly millis: number;
  readonly warmUpMillis: number;
  /** The folder with Socket.IO. */
  readonly modules: string;
}

/** The processes of one side. Each of `nodes` listens at its place in `ports`. */
interface Team {
  readonly nodes: readonly Remote<ServerNode>[];
  readonly ports: readonly number[];
  readonly holders: readonly Remote<ServerNode>[];
  readonly clients: Remote<ClientsNode>;
}

/** After so many milliseconds, the acknowledgements of a change have passed too. */
const restMillis = 20;
/** The changes of a round whose copies are counted. */
const countedChanges = 3;

/** Starts a team for each system, measures, and ends them. With `holder` as the system, its gateways hold nothing. */
async function withTeams<T>(
  { shards, modules, hasDefaults = false }: GatewayPlan & { readonly hasDefaults?: boolean },
  systems: readonly System[],
  measure: (...teams: Team[]) => Promise<T>,
): Promise<T> {
  const started: Pick<Remote<unknown>, 'kill'>[] = [];
  let redis: Server | null | undefined;
  function start<S>(name: string, file: string, assignment: ServerAssignment | ClientsAssignment): Remote<S> {
    const remote = startRemote<S>(name, new URL(file, import.meta.url), assignment, ['--expose-gc']);
    started.push(remote);
    return remote;
  }
  async function teamOf(given: System): Promise<Team> {
    const [network, system] = [privateNetwork(), given === 'holder' ? 'gateway' : given];
    const some = (kind: System): Remote<ServerNode>[] =>
      Array.from({ length: servers }, (_, i) =>
        start(`${kind} ${i}`, 'node.js', {
          ...network,
          system: kind,
          shards,
          replica: kind === given,
          hasDefaults,
          modules,
        }),
      );
    // a Redis that ends makes the next change fail
    if (system === 'socket.io') redis = await startServer('redis-pubsub', network.port, () => undefined);
    const [holders, nodes] = [given === 'holder' ? some(given) : [], some(system)];
    const ports = await Promise.all(nodes.map((node) => node.call('listen', null)));
    await Promise.all(nodes.map((node) => node.call('settled', null)));
    return {
      nodes,
      ports,
      holders,
      clients: start(`the clients of ${system}`, 'member.js', { system, ports, modules }),
    };
  }
  try {
    const teams: Team[] = [];
    for (const system of systems) teams.push(await teamOf(system));
    return await measure(...teams);
  } finally {
    await Promise.all(started.map((each) => each.kill()));
    redis?.stop();
  }
}

/** The calls a second of gateways, and of bare servers. */
export function measureCalls(plan: GatewayPlan): Promise<number[][]> {
  const sideOf = (team: Team) => (length: number) => team.clients.call('call', length);
  return withTeams(plan, ['gateway', 'bare'], (...teams) => inTurns(plan, teams.map(sideOf)));
}

/** The milliseconds from a call until the last watcher has its change. */
export function measureChange(plan: GatewayPlan, systems: System[], client: Watchers['client']): Promise<number[][]> {
  const sideOf = (team: Team) => async (length: number) => {
    const [end, times] = [millis() + length, [] as number[]];
    do {
      times.push(await team.clients.call('change', null));
      await sleep(restMillis);
    } while (millis() < end);
    return mean(times);
  };
  return withTeams(plan, systems, async (...teams) => {
    for (const { clients } of teams) await clients.call('watch', { count: plan.watchers, client });
    return inTurns(plan, teams.map(sideOf));
  });
}

/**
 * What the holders send for a change, to gateways that hold nothing: the copies of the state for each gateway, beyond
 * those without watchers. Then the bytes, with all watchers and with one at each gateway. A holder makes these calls.
 * Last come the copies if a gateway makes them, which asks for the state once more before it answers.
 */
export function measureCopies(plan: GatewayPlan): Promise<number[][]> {
  return withTeams(plan, ['holder'], async ({ holders, clients }) => {
    const sent = (): Promise<Sent[]> => Promise.all(holders.map((holder) => holder.call('sent', null)));
    const holderPort = (await holders[0]?.call('listen', null)) ?? null;
    async function costOf(count: number, port = holderPort): Promise<Sent> {
      await clients.call('watch', { count, client: 'thin' });
      const totals: Sent[][] = [];
      while (totals.length <= countedChanges * plan.rounds) {
        await clients.call('change', port);
        await sleep(restMillis);
        totals.push(await sent());
      }
      // the median leaves out heartbeats and repeated datagrams
      const each = (what: keyof Sent): number => {
        const sums = totals.map((now) => sum(now.map((one) => one[what])));
        return median(sums.slice(1).map((total, i) => total - (sums[i] as number)));
      };
      return { copies: each('copies'), bytes: each('bytes') };
    }
    const [none, few, all] = [await costOf(0), await costOf(servers), await costOf(plan.watchers)];
    if (all.copies <= none.copies)
      throw new MeasurementFailed('no copy for a gateway was seen at the sockets of the holders');
    const perGateway = ({ copies }: Sent): number[] => [(copies - none.copies) / servers];
    return [perGateway(all), [all.bytes], [few.bytes], perGateway(await costOf(plan.watchers, null))];
  });
}

/** The bytes that the servers keep for an idle watcher. Measured once. */
export function measureMemory(plan: GatewayPlan, systems: System[], hasOwnKey: boolean): Promise<number[][]> {
  async function bytesWith({ nodes, clients }: Team, count: number): Promise<number> {
    await clients.call('watch', { count, client: 'own', hasOwnKey });
    return sum(await Promise.all(nodes.map((node) => node.call('memory', null))));
  }
  return withTeams(plan, systems, async (...teams) => {
    // compiled code is no memory of the watchers
    const [few, sides] = [Math.ceil(plan.watchers / 5), [] as number[][]];
    for (const team of teams) {
      const before = await bytesWith(team, few);
      sides.push([((await bytesWith(team, plan.watchers)) - before) / (plan.watchers - few)]);
    }
    return sides;
  });
}

/** The bytes that a client gets for a small change to a large view, and for the first view. */
export function measureDelta(plan: GatewayPlan): Promise<number[][]> {
  return withTeams(plan, ['gateway'], async ({ nodes, clients }) => {
    const streamed = async (): Promise<number> =>
      sum(await Promise.all(nodes.map((node) => node.call('streamed', null))));
    await clients.call('watch', { count: 1, client: 'own', isLarge: true });
    const whole = await streamed();
    const changes: number[] = [];
    while (changes.length < plan.rounds) {
      await clients.call('change', null);
      changes.push((await streamed()) - whole - sum(changes));
    }
    return [changes, [whole]];
  });
}

/** The percentage of one core that all gateways take for the heartbeats of idle watchers. */
export function measureIdle(plan: GatewayPlan): Promise<number[][]> {
  return withTeams({ ...plan, hasDefaults: true }, ['gateway'], async ({ nodes, clients }) => {
    const busy = async (): Promise<number> => sum(await Promise.all(nodes.map((node) => node.call('busy', null))));
    await clients.call('watch', { count: plan.watchers, client: 'own' });
    const side = async (length: number): Promise<number> => {
      const before = await busy();
      await sleep(length);
      return ((await busy()) - before) / (10 * length);
    };
    return inTurns(plan, [side]);
  });
}

/** The most of these times that lie within {@link burstMillis}. */
export function largestBurst(times: readonly number[]): number {
  return Math.max(0, ...times.map((from) => times.filter((at) => at >= from && at < from + burstMillis).length));
}

/**
 * Kills or freezes the gateway that also coordinates the watched key. Gives the milliseconds until all its clients have a later
 * change, and the percentage of them in the largest burst at the other gateways.
 */
export async function measureKill(plan: GatewayPlan, freezes = false): Promise<number[][]> {
  const [waits, bursts] = [[] as number[], [] as number[]];
  async function kill({ nodes, ports, clients }: Team): Promise<void> {
    await clients.call('watch', { count: plan.clients, client: 'roaming' });
    await clients.call('change', null);
    const pid = await nodes[0]?.call('coordinator', null);
    const victim = nodes.find(({ child }) => child.pid === pid);
    if (!victim || !pid) throw new MeasurementFailed(`a method has run in process ${String(pid)}, which is no gateway`);
    const from = millis();
    if (freezes) victim.child.kill('SIGSTOP');
    else await victim.kill();
    const port = ports[nodes.indexOf(victim)] as number;
    const { count, at } = await clients.call('recover', { pid, port, callers: freezes ? 10 : 0 });
    if (count === 0) throw new MeasurementFailed('the killed gateway had no client: give more --clients');
    const returns = await Promise.all(
      nodes.filter((node) => node !== victim).map((node) => node.call('returns', null)),
    );
    waits.push(at - from);
    bursts.push((100 * largestBurst(returns.flat())) / count);
  }
  while (waits.length < plan.rounds) await withTeams({ ...plan, hasDefaults: freezes }, ['gateway'], kill);
  return [waits, bursts];
}
