/**
 * Carries out the effects that the core returns, in their order: it writes votes, sends packets, and fills mailboxes.
 */
import { assertNever } from '../../../lib/assert.js';
import type { Effect } from '../../../lib/events.js';
import { type Config, directoriesIn } from '../../../lib/membership/configuration.js';
import { placedShard } from '../../../lib/membership/shards.js';
import { silentNodes } from '../../../lib/membership/deaths.js';
import type { Transport } from '../../../transport/transport.js';
import { CannotForce, DomainRefused, GroupRefused } from '../errors/errors.js';
import { isOfClosedShard } from '../errors/closed-shards.js';
import { forgetRanges } from '../queues/requests.js';
import { type Host, tell } from '../host/host.js';
import { nameClash } from '../host/node-parts/shard-route.js';
import { isWritten } from '../host/logging/logging.js';
import { watchUnspawned } from '../host/shards/unspawned.js';
import { pidOf } from '../host/runtime/process-identity.js';
import { followDomain, receiveRemote } from '../messages/remote.js';
import { reviewLanes } from '../messages/lanes.js';
import { noteAnswer, noteEnded } from '../messages/requesting.js';
import { receive } from '../member/pipeline/pipeline.js';
import { finish } from '../member/lifecycle/lifecycle.js';
import { watchIdleLogs } from '../member/durable/idle-logs.js';
import { followDeletions } from '../admin/deleting.js';
import { takeAdminRpc } from '../admin/admin-endpoint.js';
import { endForcing } from './forcing.js';
import { endHost } from './leave-domain.js';
import { conclude } from './ending.js';
import { post } from './notices.js';
import { restart } from './restart.js';
import { warnOfSetup } from './setup-warnings.js';
import { dropBlankVotes, keepVotes } from './folder.js';

/** Stops early if an effect ends this incarnation of the node, because the rest belong to that incarnation. */
export function perform(host: Host, effects: readonly Effect[]): void {
  const [first] = effects;
  if (first?.kind === 'votes' && host.disk && !keepVotes(host, host.disk, first.bytes)) return;
  const { trace } = host.incarnation;
  if (trace) {
    // writes all records of the batch at once, before any effect is carried out
    for (const effect of effects) if (effect.kind === 'trace') trace.record(effect.record);
    trace.flush();
  }
  const { transport } = host.network;
  if (!transport) return;
  const { rekeying } = host.incarnation;
  const carrier = rekeying ?? transport;
  let config: Config | undefined;
  /** Caches a log level that is disabled. Thousands of groups may log a view each, and asking winston is slow. */
  let unwritten: string | undefined;
  for (const effect of effects) {
    switch (effect.kind) {
      case 'multicast':
        host.observers.watcher?.packet(effect.bytes);
        if (!carrier.multicast(effect.bytes)) host.network.beingSent.add(effect.bytes.buffer);
        break;
      case 'publish':
        if ((rekeying ?? transport.channels)?.publish(effect.channel, effect.bytes) === false)
          host.network.beingSent.add(effect.bytes.buffer);
        break;
      case 'subscribe':
        transport.channels?.subscribe(effect.channels);
        break;
      case 'tapped':
        host.observers.watcher?.packet(effect.bytes);
        break;
      case 'unicast':
        carrier.unicast(effect.to, effect.bytes);
        break;
      case 'stream':
        carrier.stream(effect.to, effect.bytes);
        break;
      case 'tether':
        transport.tether(effect.to);
        break;
      case 'probe':
        void probe(host, transport, effect.to, effect.isKnown);
        break;
      case 'look':
        look(host, transport);
        break;
      case 'deliver': {
        const member = host.members.get(effect.group);
        if (!member) break;
        host.observers.watcher?.items(effect.group, effect.items);
        host.observers.meter?.items(member, effect.items);
        receive(member, effect.items);
        break;
      }
      case 'votes':
      case 'trace':
        break;
      case 'log':
        if (effect.level === 'warn' && isClosed(host, effect.fields.group)) break;
        // a warning about packets that somebody sent could come with every packet, so its number is limited
        if (effect.level === 'warn' && 'from' in effect.fields)
          host.notes.note('warn', effect.message, effect.message, effect.fields);
        else if (effect.level === unwritten || !isWritten(host.log, effect.level)) unwritten = effect.level;
        else host.log.log(effect.level, effect.message, effect.fields);
        break;
      case 'domain':
        config = effect.config;
        rekeying?.follow(config);
        transport.setNodes(config.nodes.map(({ address }) => address));
        transport.directories?.show(directoriesIn(config).map(({ id }) => id));
        warnOfSetup(host, config, host.domain.value);
        watchUnspawned(host);
        watchIdleLogs(host);
        followDeletions(host, config, host.domain.value);
        forgetRanges(host.incarnation.requests, config.groups);
        reviewLanes(host);
        host.domain.next(config);
        break;
      case 'joined':
        host.log.info(`${host.incarnation.id} is in domain '${host.options.domain}'`);
        if (transport.channels) tell(host, { kind: 'has-channels' });
        host.life.ready.resolve();
        // code that subscribes after `await ready(system)` misses no view and no delivery
        host.loop.yield();
        endForcing(host, undefined);
        break;
      case 'refused':
        host.log.error(`${host.incarnation.id} is not let into domain '${host.options.domain}': ${effect.why}`);
        dropBlankVotes(host);
        endHost(host, new DomainRefused(host.options.domain, effect.why));
        return;
      case 'group-refused':
        refuse(host, effect.group, effect.why);
        break;
      case 'left':
        host.log.info(`${host.incarnation.id} has left domain '${host.options.domain}'`);
        void conclude(host, 'left');
        return;
      case 'answer':
        noteAnswer(host, effect);
        break;
      case 'answered':
        noteEnded(host, effect);
        break;
      case 'remote':
        receiveRemote(host, effect.from, effect.payload);
        break;
      case 'admin-rpc':
        takeAdminRpc(host, effect);
        break;
      case 'confirm':
        if (host.runtime.isDead(effect.process)) tell(host, { kind: 'death', who: effect.who });
        break;
      case 'post':
        void post(host, effect);
        break;
      case 'forced':
        endForcing(host, undefined);
        break;
      case 'force-refused':
        host.log.error(`${host.incarnation.id} does not go on without a quorum: ${effect.why}`);
        endForcing(host, new CannotForce(effect.why));
        break;
      case 'restart':
        restart(host, effect.why, effect.forced, effect.isDisplaced);
        return;
      default:
        assertNever(effect);
    }
  }
  // comes last, so that messages that a node sent before it left still count
  if (config) followDomain(host, config);
}

async function probe(host: Host, transport: Transport, to: string, isKnown?: boolean): Promise<void> {
  const { incarnation } = host;
  const found = await transport.probe(to, isKnown);
  if (host.incarnation === incarnation) tell(host, { kind: 'probed', to, found });
}

function refuse(host: Host, group: string, why: string): void {
  const member = host.members.get(group);
  if (!member) return;
  const isClash = why.startsWith('the group is ') && placedShard(host.incarnation.core?.domain?.groups, group);
  const error = new GroupRefused(group, isClash ? nameClash(group) : why);
  host.log.error(error.message, { group });
  host.members.incidents.noteRefusal(group, error.message);
  finish(member, error);
}

/**
 * True for a shard that waits for a compatible program. The core's warning would wrongly advise to force it on without
 * its log, and the sharding layer logs the true cause (rule U8).
 */
function isClosed({ shards }: Host, group: unknown): boolean {
  return typeof group === 'string' && isOfClosedShard(shards.routes.get(group)?.failure(false));
}

/**
 * Tells the core whether a process of this machine stalls, and which of the silent nodes still read their sockets
 * (D15).
 */
function look(host: Host, transport: Transport): void {
  const { core } = host.incarnation;
  const found = transport.look?.() ?? 'silence';
  const silent = core && found === 'somebody' ? silentNodes(core.membership, host.runtime.now()) : [];
  const reading = silent.filter(({ address, process }) => transport.look?.(address, pidOf(process)) === 'nobody');
  tell(host, { kind: 'looked', found, reading: reading.map(({ id }) => id) });
}
