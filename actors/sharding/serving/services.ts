/** Begins and ends what this node serves over connections: its watchers, and the terms of a layer. */
import { map, Observable } from 'rxjs';
import { entryOf } from '../../../lib/lists.js';
import { decodeValue } from '../../codec/values.js';
import type { LayerPort } from '../layer.js';
import { isToConvert } from '../shard/converting.js';
import { partsOf, type ShardState } from '../shard/state.js';
import { type LocalShard, partOf, shardFor, type Sharding } from '../node/sharding.js';
import { timeRun } from '../node/slow-keys.js';
import { Connections } from './connections.js';
import { canServe, serverOf } from './servers.js';
import { OwnTerm } from './term.js';
import { Watched } from './watched.js';
import { Watching } from './watching.js';
import { Tenure } from './tenure.js';

/** A shard's services begin at most this often, so that two nodes that disagree do not race. In milliseconds. */
const pauseMillis = 50;

/** A tenure from before the switch gets so long to find a moment without runs, and looks so often. In milliseconds. */
const lull = { patience: 30_000, poll: 200 };

/** The services of one group, by the places of their shards in it. */
interface Running {
  readonly first: number;
  watched: Watched[];
  tenure?: Tenure;
  terms: OwnTerm[];
  begunAt: number;
  /** Since when a tenure has kept its shards from their conversion. */
  outdatedAt?: number;
}

/** Sharded actors get this with their layer, or with their first watcher. */
export class Services implements LayerPort {
  readonly connections: Connections;
  /** By group. */
  readonly #running = new Map<string, Running>();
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
    const member = this.sharding.shards[number]?.head.member;
    return member !== undefined && !member.isDurable && canServe(member);
  }

  sharedOf(number: number): unknown {
    const shard = this.sharding.shards[number];
    return shard && partOf(shard)?.shared;
  }

  watch(key: string, view: string): Observable<unknown> {
    return new Observable<Uint8Array>((each) => this.watchingOf(key).subscribe(key, each, view)).pipe(
      map((bytes) => (bytes.length > 0 ? decodeValue(bytes, this.sharding.host.refs) : undefined)),
    );
  }

  whenWatched(key: string, then: () => void): void {
    if (this.#watching.size === 0) then();
    else this.watchingOf(key).whenCurrent(key, then);
  }

  span(method: string, context?: Uint8Array): ReturnType<LayerPort['span']> {
    return this.sharding.host.tracing?.call(this.sharding.settings.name, method, context);
  }

  spend(shard: number, millis: number): void {
    this.sharding.spend(shard, millis);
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
  touch(group: string, shard: number, key: string | undefined, commit?: unknown): void {
    const running = this.#running.get(group);
    if (!running) return;
    if (key === undefined) return running.watched.forEach((each) => each.touch(undefined));
    const term = running.terms[shard - running.first];
    running.watched[shard - running.first]?.touch(key, commit);
    if (term?.signal.aborted === false) term.onApply?.(key);
  }

  #poll(shard: LocalShard): void {
    const { sharding } = this;
    const { host, settings } = sharding;
    const { member, group, number: first } = shard;
    if (!member && !this.#running.has(group)) return;
    const running = entryOf(this.#running, group, (): Running => ({
      first,
      watched: [],
      terms: [],
      begunAt: -Infinity,
    }));
    const isChosen = !!settings.layer && serverOf(sharding, shard, 'term')?.node === host.incarnation.id;
    const lacksTerm = !running.tenure?.check(isChosen && !sharding.end && !this.#endsToConvert(running)) && isChosen;
    running.terms = running.terms.filter((term) => term.check());
    const lacking = running.watched.map((each) => !each.check(!sharding.end));
    if (!member || sharding.end || !canServe(member)) return void (running.watched = []);
    const { length } = partsOf(member.membership.state as ShardState);
    const unwatched = Array.from({ length }, (_, offset) => offset).filter((offset) => lacking[offset] ?? true);
    if (unwatched.length === 0 && !lacksTerm) return;
    const pause = running.begunAt + pauseMillis - host.runtime.now();
    if (pause > 0) return sharding.wake(pause);
    running.begunAt = host.runtime.now();
    for (const offset of unwatched) {
      const watched = (running.watched[offset] = new Watched(sharding, member, offset));
      this.connections.serve(first + offset, first, 'watch', watched.signal, (each) => watched.accept(each));
    }
    if (lacksTerm) void this.#coordinate(running, (running.tenure = new Tenure(sharding, member)));
  }

  /** True if the tenure should make way for one whose claim converts the shards. */
  #endsToConvert(running: Running): boolean {
    const { host, settings } = this.sharding;
    const { tenure, terms } = running;
    if (!tenure?.check() || tenure.converts || !isToConvert(tenure.member, settings)) return false;
    running.outdatedAt ??= host.runtime.now();
    const isBusy = terms.some(({ shard }) => settings.layer?.monitor?.unrest(shard, false) !== undefined);
    if (!isBusy || host.runtime.now() >= running.outdatedAt + lull.patience) return true;
    this.sharding.wake(lull.poll);
    return false;
  }

  async #coordinate(running: Running, tenure: Tenure): Promise<void> {
    if (!(await tenure.claim()) || !tenure.check()) return;
    const { first } = running;
    const terms = partsOf(tenure.state).map((_, offset) => new OwnTerm(tenure, first + offset, offset));
    running.terms = terms;
    tenure.signal.addEventListener('abort', () => terms.forEach((term) => term.check()));
    for (const term of terms) {
      if (term.check()) this.sharding.settings.layer?.coordinate(term);
      if (term.check())
        this.connections.serve(term.shard, first, 'term', term.signal, (each) => term.onConnection?.(each));
    }
  }
}
