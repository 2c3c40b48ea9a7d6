/**
 * Where chaos is made: members under load, on this machine's loopback or one on each host, each of whose incarnations
 * is traced.
 */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from './hosts.js';
import type { Event } from '../../harness/event-process.js';
import { isActive, isViewOf, startMember, type MemberProcess } from '../../harness/member-process.js';
import { run } from '../../harness/commands.js';
import { natsFlags, type NatsServer } from '../../transport/nats/server.js';
import { measure, type Episode, type Interval, type Missed, type Outcome } from './outcome.js';
import { watchStalls } from './stalls.js';
import { cli, type Stage } from '../../harness/stage.js';
import { freshDomain, monotonic } from '../../harness/waiting.js';

/** Multicasts a second of each member, half of them in total order and half in fifo. */
const rate = 40;
const orders = ['total', 'fifo'];
/** Whatever happens, members are together again in this time, in milliseconds. */
const patience = 90_000;
const checkMillisMax = 10 * 60 * 1000;
/** Where members listen, one on each host. */
export const tcpPort = 7400;

/**
 * Flags that fix the size of V8's young generation. By itself V8 doubles it from 16 to 32 MB after some forty seconds
 * of this load, and that step would count as growth. So a long run has the larger size from the start, and a short
 * one keeps the smaller.
 */
function youngGeneration(isLong = false): string[] {
  const halfMB = isLong ? 16 : 8;
  return [
    `--min-semi-space-size=${halfMB}`,
    `--max-semi-space-size=${halfMB}`,
    `--import=${new URL('./default-flags.js', import.meta.url).href}`,
  ];
}

/** How members reach each other: UDP multicast over IPv4 or IPv6, a mesh of TCP connections, or the default transport. */
export type Way = 'udp' | 'udp6' | 'tcp' | 'local';

/** Members of one group. */
export interface Ground {
  readonly stage: Stage;
  readonly members: Map<string, MemberProcess>;
  /** Starts a member, once more if it was there before. What is put before its command says where or how it runs. */
  readonly start: (name: string, prefix?: readonly string[]) => MemberProcess;
  /** Starts a member's load. */
  readonly load: (name: string) => void;
  /** Starts the load anew of those who were excluded, and whose sends have ended by that. */
  reload(): void;
  /** SIGKILL. */
  readonly kill: (name: string) => Promise<void>;
  /** Waits until exactly these are each other's view, wherever they are, with the state. */
  together(names: readonly string[], from?: number): Promise<void>;
  /** Waits until one of these says that it has wedged, or is excluded. */
  cutOff(names: readonly string[], from: number): Promise<void>;
  /** What happens from here on until the end that is returned; these are in the primary view all the while. */
  episode(survivors: readonly string[]): () => void;
  /** From that time on, survivors are to have views without a member that was killed then. */
  missed(name: string, survivors: readonly string[], at: number): void;
  /** The time from then until now counts as silence. */
  took(from: number): void;
  /** Starts the load of all, with so many multicasts of an order at a time. */
  begin(batch: number): Promise<void>;
  /** Ends the load and compares the digests. Resolves with what is wrong. */
  rest(): Promise<string[]>;
  /** Ends all members, and reads the traces. */
  conclude(): Promise<Outcome>;
}

/** Where and how members run; see `Scenario`. */
export interface Where {
  readonly isLong?: boolean;
  readonly hosts?: readonly Host[];
  readonly over?: Way;
  readonly servers?: readonly NatsServer[];
  readonly seeds?: readonly string[];
  readonly flags?: (name: string) => readonly string[];
  readonly prefix?: readonly string[];
}

/** Starts members with these names, each on its host if there are hosts, and waits until they are together. */
export async function openGround(stage: Stage, names: readonly string[], where: Where = {}): Promise<Ground> {
  const domain = freshDomain();
  const members = new Map<string, MemberProcess>();
  const everybody: MemberProcess[] = [];
  /** How many events there were when its load was started. */
  const loadedAt = new Map<MemberProcess, number>();
  const episodes: Episode[] = [];
  const deaths: Missed[] = [];
  const times: Interval[] = [];
  let batch = 1;
  const stalls = watchStalls();
  stage.defer(stalls.end);
  const start = (name: string, prefix: readonly string[] = []): MemberProcess => {
    const host = where.hosts?.find((each) => each.name === name);
    const flags = ['--trace', path.join(stage.folder, `${name}.jsonl`), ...(where.flags?.(name) ?? [])];
    const server = where.servers?.[Math.max(0, names.indexOf(name)) % where.servers.length];
    if (server) flags.push(...natsFlags(stage, server));
    else if (host) flags.push('--insecure', ...transportFlags(host, where));
    else if (where.over !== 'local') flags.push('--insecure', '--transport', 'udp');
    const before = [...(host?.prefix ?? []), ...(where.prefix ?? []), ...prefix];
    const member = startMember(stage, name, domain, flags, {
      prefix: before,
      execArgv: youngGeneration(where.isLong),
    });
    members.set(name, member);
    everybody.push(member);
    if (member.child.pid !== undefined) stalls.watch(member.child.pid);
    return member;
  };
  const get = (name: string) => members.get(name) as MemberProcess;
  const together = async (wanted: readonly string[], from = 0): Promise<void> => {
    await Promise.all(wanted.map((name) => inView(get(name), wanted, from)));
  };
  names.forEach((name) => start(name));
  await together(names);
  const ground: Ground = {
    stage,
    members,
    start,
    load(name) {
      loadedAt.set(get(name), get(name).events.length);
      for (const order of orders) {
        get(name).command(`send 10000000 --size 128 --order ${order} --rate ${rate / orders.length} --batch ${batch}`);
      }
    },
    reload() {
      for (const [name, member] of members) {
        const since = member.events.slice(loadedAt.get(member) ?? Infinity);
        const isOut = since.some(({ event, status }) => event === 'status' && status === 'excluded');
        const ended = since.filter(({ event, command, ok }) => event === 'done' && command === 'send' && ok === false);
        if (isOut && ended.length >= orders.length) ground.load(name);
      }
    },
    kill: async (name) => {
      get(name).child.kill('SIGKILL');
      await get(name).exited;
    },
    together,
    cutOff: async (some, from) => {
      const isOut = ({ at, event, status }: Event) =>
        at >= from && event === 'status' && (status === 'wedged' || status === 'excluded');
      await Promise.all(some.map((name) => get(name).event(isOut, 'word of being cut off')));
    },
    episode: (survivors) => {
      const episode: Episode = { from: monotonic(), to: Infinity, survivors: survivors.map(get) };
      episodes.push(episode);
      return () => {
        episode.to = monotonic();
      };
    },
    missed: (name, survivors, at) => void deaths.push({ name, survivors: survivors.map(get), at }),
    took: (from) => void times.push([from, monotonic()]),
    async begin(size) {
      batch = size;
      names.forEach(ground.load);
      await sleep(250);
    },
    rest: () => rest(livingOn(ground)),
    async conclude() {
      const violations = await endAndCheck(stage, livingOn(ground));
      return measure(stage.traces(), violations, { everybody, episodes, deaths, times, stalls });
    },
  };
  return ground;
}

/** Waits until a member is active, and its latest view is one of exactly these that came after a time. */
async function inView(member: MemberProcess, wanted: readonly string[], from: number): Promise<void> {
  const { events } = member;
  const fits = isViewOf(wanted);
  const isIn = (): boolean => {
    const view = events.findLast(({ event }) => event === 'view');
    const status = events.findLast(({ event }) => event === 'status');
    return view !== undefined && view.at >= from && fits(view) && status !== undefined && isActive(status);
  };
  if (!isIn()) await member.event(isIn, `view of ${wanted.join(', ')}`, events.length, patience);
}

/** How a member on a host reaches the others. */
function transportFlags({ address, address6 }: Host, { hosts = [], over = 'udp', seeds = [] }: Where): string[] {
  if (over !== 'tcp') return ['--interface', over === 'udp' ? 'eth0' : address6];
  const all = [...hosts.map((each) => `${each.address}:${tcpPort}`), ...seeds];
  return ['--transport', 'tcp', '--listen', `${address}:${tcpPort}`, '--seeds', all.join()];
}

function livingOn({ members }: Ground): MemberProcess[] {
  return [...members.values()].filter(({ child }) => child.exitCode === null && child.signalCode === null);
}

async function rest(living: readonly MemberProcess[]): Promise<string[]> {
  await Promise.all(living.map((member) => member.run('stop')));
  // equal once nothing is under way any more: what waited for a quorum may only now be sent
  const until = monotonic() + patience;
  let digests: string[];
  do {
    await sleep(50);
    digests = await Promise.all(living.map(async (member) => String((await member.run('digest'))['digest'])));
  } while (new Set(digests).size > 1 && monotonic() < until);
  return new Set(digests).size > 1 ? [`digests differ: ${digests.join(', ')}`] : [];
}

/** Ends all members and checks their traces. Resolves with what is wrong. */
async function endAndCheck(stage: Stage, living: readonly MemberProcess[]): Promise<string[]> {
  const violations: string[] = [];
  for (const { child } of living) child.kill('SIGTERM');
  const codes = await Promise.all(living.map(({ exited }) => exited));
  if (codes.some((code) => code !== 0)) violations.push(`exit status ${codes.join(', ')}`);
  const paths = stage.traces();
  const expected = 'VIEW-AGREE,VSYNC,FIFO,TOTAL';
  const args = [cli, 'check', '--expect', expected, ...paths];
  const checked = await run(process.execPath, args, { millisMax: checkMillisMax });
  if (checked.code !== 0) violations.push(`${checked.stdout}${checked.stderr}`.trim());
  return violations;
}
