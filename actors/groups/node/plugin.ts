/**
 * The nact plugin: `start(groups({ domain }))` puts a system into a domain.
 */
import { spawn, type Plugin } from 'nact';
import { BehaviorSubject } from 'rxjs';
import { Tablets } from '../../storage/store/tablets/tablets.js';
import type { GroupsOptions } from '../types/options.js';
import { SystemNameTaken } from '../errors/errors.js';
import { refuseForeignNact } from '../host/nact/copies.js';
import { hosts, logFieldsOf, registerHost } from '../host/registry.js';
import type { Host } from '../host/host.js';
import { outside, type NactActor, type NactSystem } from '../host/nact/nact-internals.js';
import { CheckpointPauses } from '../host/wal/checkpoint-pauses.js';
import { actorLogger, withFields } from '../host/logging/logging.js';
import { limitedLog } from '../host/logging/log-limit.js';
import { resolveOptions } from '../host/options/options.js';
import { systemRuntime, type Runtime } from '../host/runtime/runtime.js';
import { Ticker } from '../host/runtime/ticker.js';
import { NodeClock } from '../host/node-parts/clock.js';
import { Inbox } from '../host/node-parts/inbox.js';
import { NodeLife } from '../host/node-parts/life.js';
import { MemberTable } from '../host/node-parts/member-table.js';
import { Network } from '../host/node-parts/network.js';
import { Observers } from '../host/node-parts/observers.js';
import { ShardTable } from '../host/node-parts/shard-table.js';
import { Extensions } from '../host/runtime/extensions.js';
import { patchFind, refCodec } from '../messages/references.js';
import { logFaults } from '../member/calling/fault-log.js';
import { beginLeaveDomain, wrapSystem } from './leave-domain.js';
import { openHost } from './opening.js';
import { newIncarnation } from './starting.js';
import { createLoop } from './transport-actor.js';

/** The name of the actor that runs the protocol. Its parent is the system. */
const actorName = 'nact-groups';

/**
 * Makes a system a node of a domain. The system joins the domain in the background; await {@link ready} to know when it
 * is in.
 *
 * Throws {@link InvalidOption}. `start` throws {@link SystemNameTaken} if a system with the same name lives in this
 * process.
 *
 * @example
 * ```ts
 * const system = start(groups({ domain: 'shop' }));
 * const transport = tcp({ listen: '0.0.0.0:7000', seeds: ['10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.3:7000'] });
 * const machines = { transport, key: { file: '/etc/shop/keys' }, voters: 3, directory: '/var/lib/shop' };
 * const elsewhere = start({ name: 'eu' }, groups({ domain: 'shop', ...machines }));
 * ```
 */
export function groups(options: GroupsOptions): Plugin {
  return groupsIn(options, systemRuntime());
}

/** The same as {@link groups}, with clock, timers and random numbers from `runtime`. */
export function groupsIn(given: GroupsOptions, runtime: Runtime): Plugin {
  const options = resolveOptions(given, (path) => runtime.files.resolve(path));
  return (system) => {
    const nactSystem = system as unknown as NactSystem;
    refuseForeignNact(nactSystem);
    refuseTakenName(nactSystem);
    const log = withFields(options.logger, {
      domain: options.domain,
      get node() {
        return host.incarnation.id;
      },
    });
    logActors(nactSystem, log);
    const notes = limitedLog(log, (millis, run) => {
      const timer = runtime.after(millis, run, 'background');
      return () => runtime.cancel(timer);
    });
    const host: Host = {
      system: nactSystem,
      actor: spawnTransportActor(nactSystem, () => host),
      options,
      runtime,
      log,
      notes,
      refs: { isRef: () => false, pack: () => undefined, unpack: () => undefined },
      life: new NodeLife(),
      incarnation: newIncarnation({ options, runtime }),
      domain: new BehaviorSubject<Host['domain']['value']>(undefined),
      inbox: new Inbox(),
      loop: createLoop(runtime, () => host),
      clock: new NodeClock(runtime, notes, new Ticker(runtime, () => host.loop.wake())),
      network: new Network(),
      disk: undefined,
      members: new MemberTable(),
      shards: new ShardTable(
        new Tablets({ bytesMax: options.cacheBytesMax }),
        new CheckpointPauses(
          options.cacheBytesMax,
          () => runtime.now(),
          (text) => log.warn(text),
        ),
      ),
      observers: new Observers(),
      extensions: new Extensions(),
    };
    Object.assign(host, { refs: refCodec(host) });
    registerHost(host);
    patchFind(host);
    wrapSystem(host);
    logFaults(host, host.actor);
    void openHost(host);
  };
}

/** Spawns the actor that runs the core. Each of its messages is a poll of the run loop. */
function spawnTransportActor(system: NactSystem, hostOf: () => Host): NactActor {
  const onMessage = (): void => hostOf().loop.poll();
  const actor = system.find(spawn(outside<never>(system.reference), onMessage, actorName)) as NactActor;
  actor.stop = () => beginLeaveDomain(hostOf());
  return actor;
}

/** Gives the actors' `ctx.log` the library's logger, unless the system has a logger of its own. */
function logActors(system: NactSystem, log: Host['log']): void {
  if (system.createLogger(system.reference) !== undefined) return;
  system.createLogger = (ref) => actorLogger(log, logFieldsOf, ref);
}

/**
 * Throws {@link SystemNameTaken} if a system with the same name lives in this process. nact has already registered the
 * new system by then, and refs to the old one would lead to it, so the new system passes them on to the old one.
 */
function refuseTakenName(system: NactSystem): void {
  const earlier = hosts.get(system.name)?.system;
  if (!earlier) return;
  system.find = (ref) => earlier.find(ref);
  throw new SystemNameTaken(system.name);
}
