/**
 * The nact plugin: `start(groups({ domain }))` puts a system into a domain.
 */
import { spawn, type Plugin } from 'nact';
import { BehaviorSubject } from 'rxjs';
import { refuseForeignNact } from '../host/nact/copies.js';
import { SystemNameTaken } from '../errors/errors.js';
import { deferred, unwatched } from '../queues/deferred.js';
import { hosts, logFieldsOf, registerHost } from '../host/registry.js';
import type { Host } from '../host/host.js';
import { beginLeaveDomain, wrapSystem } from './leave-domain.js';
import { outside, type NactActor, type NactSystem } from '../host/nact/nact-internals.js';
import { CheckpointPauses } from '../host/wal/checkpoint-pauses.js';
import { actorLogger, withFields } from '../host/logging/logging.js';
import { limitedLog } from '../host/logging/log-limit.js';
import { resolveOptions } from '../host/options/options.js';
import { logFaults } from '../member/calling/fault-log.js';
import { systemRuntime, type Runtime } from '../host/runtime/runtime.js';
import { Ticker } from '../host/runtime/ticker.js';
import { patchFind, refCodec } from '../messages/references.js';
import { openHost } from './opening.js';
import { newIncarnation } from './starting.js';
import { createLoop } from './transport-actor.js';
import type { GroupsOptions } from '../types/options.js';
import { Deletions } from '../host/deletions.js';
import { Tablets } from '../../storage/store/tablets/tablets.js';
import { LayerExchange } from '../host/layer-exchange.js';
import { Role } from '../host/role.js';
import { SendHolds } from '../host/send-holds.js';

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
    const host: Host = {
      system: nactSystem,
      options,
      runtime,
      log,
      notes: limitedLog(log, (millis, run) => {
        const timer = runtime.after(millis, run, 'background');
        return () => runtime.cancel(timer);
      }),
      actor: undefined,
      incarnation: newIncarnation({ options, runtime }),
      keys: undefined,
      disk: undefined,
      role: new Role(),
      transport: undefined,
      next: undefined,
      isMoving: false,
      phase: 'opening',
      inbox: [],
      loop: createLoop(runtime, () => host),
      ticker: new Ticker(runtime, () => host.loop.wake()),
      wall: 0,
      slept: 0,
      stall: { at: -Infinity, wall: 0 },
      beingSent: new WeakSet(),
      leaveBy: Infinity,
      gaugedAt: 0,
      bugs: [],
      ready: deferred(),
      forcing: undefined,
      left: unwatched(),
      domain: new BehaviorSubject<Host['domain']['value']>(undefined),
      members: new Map(),
      successors: new Map(),
      faults: new Map(),
      refusals: new Map(),
      transferSteps: 0,
      skipped: new Map(),
      setAside: new Map(),
      refs: { isRef: () => false, pack: () => undefined, unpack: () => undefined },
      lanes: new Map(),
      layers: new LayerExchange(),
      sendHolds: new SendHolds(),
      deletions: new Deletions(),
      readiness: { probes: new Set(), wasReady: false },
      watcher: undefined,
      meter: undefined,
      tracing: undefined,
      queries: new Map(),
      deadLetters: 0,
      deadLettersTo: new Map(),
      routes: new Map(),
      tablets: new Tablets({ bytesMax: options.cacheBytesMax }),
      checkpointPauses: new CheckpointPauses(
        options.cacheBytesMax,
        () => runtime.now(),
        (text) => log.warn(text),
      ),
    };
    Object.assign(host, { refs: refCodec(host) });
    registerHost(host);
    logActors(host);
    patchFind(host);
    wrapSystem(host);
    spawnTransportActor(host);
    void openHost(host);
  };
}

function spawnTransportActor(host: Host): void {
  const onMessage = (): void => host.loop.poll();
  const actor = host.system.find(spawn(outside<never>(host.system.reference), onMessage, actorName)) as NactActor;
  host.actor = actor;
  logFaults(host, actor);
  actor.stop = () => beginLeaveDomain(host);
}

/** Gives the actors' `ctx.log` the library's logger, unless the system has a logger of its own. */
function logActors({ system, log }: Host): void {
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
