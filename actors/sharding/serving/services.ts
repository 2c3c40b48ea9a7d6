/** Begins and ends what this node serves over connections: its watchers, and the terms of a layer. */
import { entryOf } from '../../../lib/lists.js';
import type { LocalMember } from '../../host/host.js';
import type { LayerPort } from '../layer.js';
import type { ShardState } from '../shard/state.js';
import { type LocalShard, shardFor, type Sharding } from '../node/sharding.js';
import { timeRun } from '../node/slow-keys.js';
import { Connections } from './connections.js';
import { canServe, serverOf } from './servers.js';
import { OwnTerm } from './term.js';
import { Watched } from './watched.js';
import { Watching } from './watching.js';

/** A shard's services begin at most this often, so that two nodes that disagree do not race. In milliseconds. */
const pauseMillis = 50;

/** Sharded actors get this with their layer, or with their first watcher. */
export class Services implements LayerPort {
  readonly connections: Connections;
  /** By the shard's group. */
  readonly #running = new Map<string, { watched?: Watched; term?: OwnTerm; begunAt: number }>();
  readonly #watching = new Map<LocalShard, Watching>();

  constructor(private readonly sharding: Sharding) {
    this.connections = new Connections(sharding);
    const poll = (): void => {
      for (const shard of sharding.shards) this.#poll(shard);
      this.connections.poll();
    };
    sharding.rounds
      .subscribe({ next: poll, complete: poll })
      .add(sharding.host.domain.subscribe(() => sharding.wake()));
  }

  dialer(...[number, onOpen, onError]: Parameters<LayerPort['dialer']>): () => void {
    const shard = this.sharding.shards[number] as LocalShard;
    return this.connections.dialer({ shard, service: 'term', onOpen, onError });
  }

  appliesSafely(number: number): boolean {
    const member = this.sharding.shards[number]?.member;
    return member !== undefined && !member.isDurable && canServe(member);
  }

  sharedOf(number: number): unknown {
    return (this.sharding.shards[number]?.member?.membership.state as ShardState | undefined)?.shared;
  }

  whenWatched(key: string, then: () => void): void {
    if (this.#watching.size === 0) then();
    else this.watchingOf(key).whenCurrent(key, then);
  }

  span(method: string, context?: Uint8Array): ReturnType<LayerPort['span']> {
    return this.sharding.host.tracing?.call(this.sharding.settings.name, method, context);
  }

  timeRun(run: Parameters<LayerPort['timeRun']>[0], isOver: boolean): void {
    timeRun(this.sharding, run, isOver);
  }

  /** This process's subscriptions to a key's shard. */
  watchingOf(key: string): Watching {
    const shard = shardFor(this.sharding, key);
    return entryOf(this.#watching, shard, () => new Watching(this.sharding, shard, this.connections));
  }

  /** Called as a member begins to apply a message for a key, or a command that may concern all. */
  touch({ group }: LocalMember, key: string | undefined): void {
    const { watched, term } = this.#running.get(group) ?? {};
    watched?.touch(key);
    if (key === undefined) this.sharding.wake();
    else if (term?.signal.aborted === false) term.onApply?.(key);
  }

  #poll(shard: LocalShard): void {
    const { sharding, connections } = this;
    const { host, settings } = sharding;
    const { member } = shard;
    const running = this.#running.get(shard.group) ?? { begunAt: -Infinity };
    const isChosen = !!settings.layer && serverOf(sharding, shard, 'term')?.node === host.incarnation.id;
    const lacksWatched = !running.watched?.check(!sharding.end);
    const lacksTerm = !running.term?.check(isChosen && !sharding.end) && isChosen;
    if (!member || sharding.end || !canServe(member) || !(lacksWatched || lacksTerm)) return;
    const pause = running.begunAt + pauseMillis - host.runtime.now();
    if (pause > 0) return sharding.wake(pause);
    this.#running.set(shard.group, Object.assign(running, { begunAt: host.runtime.now() }));
    if (lacksWatched) {
      const watched = (running.watched = new Watched(sharding, member));
      connections.serve(shard, 'watch', watched.signal, (connection) => watched.accept(connection));
    }
    if (lacksTerm) void this.#coordinate(shard, (running.term = new OwnTerm(sharding, member, shard.number)));
  }

  async #coordinate(shard: LocalShard, term: OwnTerm): Promise<void> {
    if (!(await term.claim()) || !term.check()) return;
    this.sharding.settings.layer?.coordinate(term);
    if (term.check()) this.connections.serve(shard, 'term', term.signal, (each) => term.onConnection?.(each));
  }
}

/** The services of those sharded actors that have any. */
export const services = new WeakMap<Sharding, Services>();

/** The services of sharded actors. Creates them on first use. */
export function servicesOf(sharding: Sharding): Services {
  return entryOf(services, sharding, () => new Services(sharding));
}
