/** The node of one site, in a process of its own, with the default detector and a key. */
import { start } from 'nact';
import { ask, domain, groups, multicast, read, spawnReplicated, tcp, udpMulticast, views } from '../../actors/index.js';
import type { GroupRef, TransportFactory } from '../../actors/index.js';
import { millis } from '../clock.js';
import { type Network, assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { type Path, behind } from './path.js';
import { farHost, nearHost } from './switch.js';

/** The assignment of the process. */
export interface SiteAssignment extends Network {
  readonly site: number;
  readonly transport: 'udp' | 'tcp';
  readonly path: Path;
  readonly windowBytes: number;
  readonly key: string;
}

const assignment = assignmentOf<SiteAssignment>();
const { site, address, port, windowBytes, key } = assignment;
const message = new Uint8Array(1000);
/** Multicasts that a sender hands over before it waits for flow control. */
const batch = 500;

/** Over TCP, a node knows only the first site. */
function transport(): TransportFactory {
  if (assignment.transport === 'udp') return behind(assignment.path, udpMulticast({ address, port }));
  const seeds = site === 0 ? [] : [`${farHost}:7000`];
  return tcp({ listen: `${nearHost}:${7000 + site}`, advertise: `${farHost}:${7000 + site}`, seeds });
}

const name = `site-${site}`;
const options = { domain: assignment.domain, name, key, quorum: 'majority', limits: { windowBytes } } as const;
const startedAt = millis();
const system = start({ name }, groups({ ...options, disposable: true, transport: transport() }));
const ref: GroupRef<Uint8Array | 'count', number> = spawnReplicated(
  system,
  (bytes: number, got: Uint8Array | 'count', ctx) => {
    if (got !== 'count') return bytes + got.length;
    ctx.reply(bytes);
    return bytes;
  },
  'load',
  { initialState: 0 },
);
const incarnations = new Set<string>();
views(ref).subscribe(({ members }) => {
  for (const member of members) if (member.name === name) incarnations.add(member.id);
});

/** Multicasts as fast as flow control allows, until that time. Returns the bytes that were sent. */
async function sendUntil(end: number): Promise<number> {
  let bytes = 0;
  while (millis() < end) {
    for (let i = 1; i < batch; i++) multicast(ref, message);
    await multicast(ref, message).accepted;
    bytes += batch * message.length;
  }
  return bytes;
}

const served = {
  /** Resolves when the view has this size, with the milliseconds since the node's start. */
  view: (size: number): Promise<number> =>
    new Promise((resolve) => {
      views(ref).subscribe(({ members }) => members.length === size && resolve(millis() - startedAt));
    }),
  /** Asks all members. */
  async ask(_: null): Promise<void> {
    await ask(ref, 'count', { replies: 'all', timeout: 30_000 });
  },
  /** Sends for so long, after half as long in which windows open. Returns bytes a millisecond, once all is stable. */
  async send(duration: number): Promise<number> {
    await sendUntil(millis() + duration / 2);
    const from = millis();
    const rate = (await sendUntil(from + duration)) / (millis() - from);
    await multicast(ref, message).stable;
    return rate;
  },
  /** Bootstraps a second group with a state of this size, or joins it. Returns the size of the state that it then has. */
  hold(bytes: number): Promise<number> {
    const props = { initialState: new Uint8Array(bytes), immutable: true };
    const holder = spawnReplicated(system, (state: Uint8Array) => state, 'state', props);
    return read(holder, (state) => state.length);
  },
  /** The node's counters, and how often it had to begin a new incarnation. */
  counts(_: null): { bytesOut: number; payloadBytesOut: number; suspicions: number; restarts: number } {
    const { bytesOut = NaN, payloadBytesOut = NaN, suspicions = NaN } = domain(system).statistics();
    return { bytesOut, payloadBytesOut, suspicions, restarts: incarnations.size - 1 };
  },
};

/** The functions that such a process serves. */
export type SiteNode = typeof served;

serve(served);
