/** What happens to a domain over NATS: its servers die, restart and stall, besides the faults of all transports. */
import { eventually, monotonic } from '../../harness/waiting.js';
import { whyNoNats, type NatsServer } from '../../transport/nats/server.js';
import { networkScenarios } from './network-scenarios.js';
import { processScenarios, unchanged } from './process-scenarios.js';
import type { Scenario, Stand } from './scenario.js';

const common = { members: 3, onHosts: false, timesMin: 1, whyNot: whyNoNats };

/** The same as over UDP multicast, but only the detector's timeout finds a crash. */
function overNats(name: string): Scenario {
  const scenario = [...processScenarios, ...networkScenarios].find((each) => each.name === name);
  if (!scenario) throw new Error(`there is no scenario '${name}'`);
  const { onHosts, members, did, silenceMax, viewMax } = scenario;
  return {
    ...scenario,
    name: `nats-${name}`,
    did: `over NATS, with ${onHosts ? 'a server on each host' : 'one server'}: ${did}`,
    servers: onHosts ? members : 1,
    timesMin: 1,
    silenceMax: Math.max(silenceMax, 3000),
    ...(viewMax === undefined ? {} : { viewMax: 3000 }),
    whyNot: () => whyNoNats() ?? scenario.whyNot?.() ?? null,
  };
}

/** Waits until a message of each member has reached all. */
async function flowing({ ground, names }: Stand): Promise<void> {
  for (const [name, member] of ground.members) {
    const isHeard = async () => {
      await ground.together(names);
      return (await member.run('say still there'))['ok'] === true;
    };
    await eventually(isHeard, `a stable message of ${name}`);
  }
}

const serverKilled: Scenario = {
  ...common,
  name: 'nats-server-killed',
  did: 'over NATS: SIGKILL of one of three servers, whose members find another: nobody is excluded',
  servers: 3,
  silenceMax: 1000,
  async play(stand, round) {
    const { ground, names, servers } = stand;
    const server = servers[round % servers.length] as NatsServer;
    const end = ground.episode(names);
    await server.kill();
    await flowing(stand);
    end();
    await server.start();
    await server.logged(/Route connection created/g, servers.length - 1);
    await unchanged(ground, names);
  },
};

const serverRestarted: Scenario = {
  ...common,
  name: 'nats-server-restarted',
  did: 'over NATS: SIGKILL of the only server, restarted at once or after all members have wedged; until they go on',
  servers: 1,
  timesMin: 2,
  silenceMax: 4000,
  async play(stand, round) {
    const { ground, names, servers } = stand;
    const at = monotonic();
    await servers[0]?.kill();
    if (round % 2 === 1) await ground.cutOff(names, at);
    await servers[0]?.start();
    const back = monotonic();
    await flowing(stand);
    ground.took(back);
  },
};

const serverStopped: Scenario = {
  ...common,
  name: 'nats-server-stopped',
  did: 'over NATS: SIGSTOP of one of three servers; until its members have found another',
  servers: 3,
  silenceMax: 12_000,
  async play(stand, round) {
    const server = stand.servers[round % stand.servers.length] as NatsServer;
    const at = monotonic();
    server.signal('SIGSTOP');
    await flowing(stand);
    stand.ground.took(at);
    server.signal('SIGCONT');
  },
};

const serverStoppedUnnoticed: Scenario = {
  ...serverStopped,
  name: 'nats-server-left',
  did: 'over NATS: the same with a timeout of 4 s, as the manual advises: nobody is excluded',
  flags: () => ['--timeout', '4000'],
  timesMin: 3,
  silenceMax: 4000,
  async play(stand, round) {
    await serverStopped.play(stand, round);
    await unchanged(stand.ground, stand.names);
  },
};

/** Those that the test command plays. */
export const firstNatsScenarios: readonly Scenario[] = [serverKilled, serverRestarted];

/** Scenarios over NATS. */
export const natsScenarios: readonly Scenario[] = [
  ...firstNatsScenarios,
  serverStopped,
  serverStoppedUnnoticed,
  ...['kill', 'restart', 'stopped', 'paused', 'busy', 'terminated', 'joiner-dies', 'behind'].map(overNats),
  ...['partition-3-2', 'partition-2-2-1', 'isolated', 'flapping', 'loss', 'forced'].map(overNats),
];
