/** Checks A1 in every run: a view's frames, ack vectors and requests for frames are sent only to its members. */
import type { Effect } from '../../../lib/events.js';
import type { Config, GroupState } from '../../../lib/membership/configuration.js';
import { domainTag } from '../../../lib/membership/membership.js';
import { groupSectionsOf } from '../../harness/packets.js';
import { readHeader } from '../../../lib/wire/packet.js';
import { Reader } from '../../../lib/wire/bytes.js';
import { type Process, type World, fail } from './world.js';

/** What one incarnation has learned. */
interface Sender {
  /** When it learned of each node. What it has written in that very turn may have been for the domain before. */
  readonly knownSince: Map<string, number>;
  hasHadDetour: boolean;
}

/** The addresses of a view's members. */
function addressesOf({ nodes }: Config, { members }: GroupState): ReadonlySet<string> {
  const own = nodes.filter(({ id }) => members.some(({ node }) => node === id));
  return new Set(own.map(({ address }) => address));
}

function receiversOf(world: World, process: Process, sender: Sender, effect: Effect): readonly string[] {
  if (effect.kind === 'unicast' || effect.kind === 'stream') return [effect.to];
  if (effect.kind === 'publish')
    return world.processes.filter(({ channels }) => channels.includes(effect.channel)).map(({ address }) => address);
  // a multicast that names one receiver is the last of the three routes
  if (effect.kind !== 'multicast' || sender.hasHadDetour || readHeader(new Reader(effect.bytes)).destination !== 0)
    return [];
  const nodes = process.node?.domain?.nodes ?? [];
  return nodes.filter(({ id }) => (sender.knownSince.get(id) ?? Infinity) < world.now).map(({ address }) => address);
}

/** Fails the run when a process sends a section of a view to a node outside it. */
export function watchAudiences(world: World): void {
  const views = new Map<string, ReadonlySet<string>>();
  const senders = new Map<string, Sender>();
  world.onEffect.add((process, effect) => {
    const sender = senders.getOrInsertComputed(process.id, () => ({ knownSince: new Map(), hasHadDetour: false }));
    if (effect.kind === 'log') sender.hasHadDetour ||= effect.message.startsWith('unicast datagrams are lost');
    if (effect.kind === 'domain') {
      const { config } = effect;
      for (const { id } of config.nodes) sender.knownSince.getOrInsertComputed(id, () => world.now);
      for (const group of config.groups.values())
        views.getOrInsertComputed(`${domainTag(config.id)} ${group.id} ${group.view}`, () =>
          addressesOf(config, group),
        );
    }
    if (effect.kind === 'votes' || !('bytes' in effect)) return;
    for (const { lineage, group, view } of groupSectionsOf(effect.bytes)) {
      const members = views.get(`${lineage} ${group} ${view}`);
      const outsider = members && receiversOf(world, process, sender, effect).find((to) => !members.has(to));
      if (outsider) fail(world, 'AUDIENCE', `${process.id} sends view ${view} of group ${group} to ${outsider}`);
    }
  });
}
