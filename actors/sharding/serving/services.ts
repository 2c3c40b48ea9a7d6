/** Begins and ends what this node serves over connections: its watchers, and the terms of a layer. */
import { distinctUntilChanged, map, Observable } from 'rxjs';
import type { NodeId } from '../../../lib/ids.js';
import { decodeValue } from '../../storage/codec/values.js';
import { NotAMember } from '../../groups/errors/errors.js';
import type { LayerPort } from '../layer.js';
import { partAt, type ShardState } from '../shard/state.js';
import { diskSpaceOf } from '../node/keeping.js';
import { agreementReader } from '../node/offering.js';
import type { LocalShard } from '../node/local-shard.js';
import { lacksCode, partOf, shardFor, type Sharding } from '../node/sharding.js';
import { timeRun } from '../node/slow-keys.js';
import { type Acceptor, Connections, type Wish } from './connections.js';
import { askMember, isLeftBehind, sendErrand, serveErrands } from './errands.js';
import { canServe, serverOf } from './servers.js';
import { Terms } from './terms.js';
import { Watched } from './watched.js';
import { Watching } from './watching.js';
import { Tenure } from './tenure.js';

/** A shard's services begin at most this often, so that two nodes that disagree do not race. In milliseconds. */
const pauseMillis = 50;

/** The services of one group, by the places of their shards in it. */
interface Running {
  readonly first: number;
  /** Each begins with its first connection. One that has ended stays for the pause. */
  readonly watched: Map<number, Watched>;
  tenure?: Tenure;
  terms?: Terms;
  begunAt: number;
}

/** Made at the spawn if the actors have a layer, and otherwise for their first watcher. */
export class Services implements LayerPort {
  readonly connections: Connections;
  readonly agreement: LayerPort['agreement'];
  /** By group. */
  readonly #running = new Map<string, Running>();
  readonly #watching = new Map<LocalShard, Watching>();

  constructor(private readonly sharding: Sharding) {
    this.connections = new Connections(sharding, (wish) => this.#serviceFor(wish));
    const poll = (): void => {
      for (const shard of sharding.heads) this.#poll(shard);
      this.connections.poll();
    };
    sharding.rounds
      .subscribe({ next: poll, complete: poll })
      .add(sharding.host.domain.subscribe(() => sharding.wake()));
    if (sharding.settings.layer) this.whenEnded(serveErrands(sharding));
    this.agreement = agreementReader(sharding);
    sharding.rounds
      .pipe(map(this.agreement), distinctUntilChanged())
      .subscribe(() => sharding.settings.layer?.onAgreement?.());
  }

  dialer(...[number, onOpen, onError]: Parameters<LayerPort['dialer']>): () => void {
    const shard = this.sharding.shards[number] as LocalShard;
    return this.connections.dialer({ shard, service: 'term', onOpen, onError });
  }

  isDurable(): boolean {
    return this.sharding.settings.isDurable;
  }

  diskSpace(): ReturnType<LayerPort['diskSpace']> {
    return diskSpaceOf(this.sharding);
  }

  wake(shard: number): void {
    this.#serviceFor({ service: 'term', shard, first: (this.sharding.shards[shard] as LocalShard).head.number });
  }

  appliesSafely(number: number): boolean {
    const member = this.sharding.shards[number]?.head.member;
    return member !== undefined && !member.isDurable && canServe(member);
  }

  sharedOf(number: number): unknown {
    const shard = this.sharding.shards[number];
    return shard && partOf(shard)?.shared;
  }

  has(key: string): Promise<boolean> {
    const { host, settings } = this.sharding;
    const route = host.shards.routes.get(shardFor(this.sharding, key).group);
    return route?.has(key) ?? Promise.reject(new NotAMember(settings.name, 'spawn these actors in this process again'));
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

  whenNotHeld(then: () => void): void {
    const waiting = this.sharding.host.members.relayPauses.on(this.sharding.settings);
    if (waiting) waiting.set(then, () => this.whenNotHeld(then));
    else then();
  }

  sendErrand(...errand: Parameters<LayerPort['sendErrand']>): ReturnType<LayerPort['sendErrand']> {
    return sendErrand(this.sharding, ...errand);
  }

  askHolder(...[node, cells, timeout]: Parameters<LayerPort['askHolder']>): ReturnType<LayerPort['askHolder']> {
    const { host, settings } = this.sharding;
    return askMember(host, node as NodeId, settings.name, cells, host.runtime.now() + timeout);
  }

  isLeftBehind(name: string, epoch: string): boolean {
    return isLeftBehind(this.sharding.host, name, epoch);
  }

  whenEnded(then: () => void): void {
    this.sharding.rounds.subscribe({ complete: then });
  }

  span(method: string, context?: Uint8Array): ReturnType<LayerPort['span']> {
    return this.sharding.host.observers.tracing?.call(this.sharding.settings.name, method, context);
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
    return this.#watching.getOrInsertComputed(shard, () => new Watching(this.sharding, shard, this.connections));
  }

  /** Called as a member begins to apply a message for a key, or a command that may concern all. */
  touch(group: string, shard: number, key: string | undefined, commit?: unknown): void {
    const running = this.#running.get(group);
    if (!running) return;
    if (key === undefined) return running.watched.forEach((each) => each.touch(undefined));
    running.watched.get(shard - running.first)?.touch(key, commit);
    running.terms?.touch(shard - running.first, key);
  }

  /** True if this node coordinates the shard, but has started no term, since the shard has no work. */
  isDormant({ head, number }: LocalShard): boolean {
    return this.#running.get(head.group)?.terms?.isDormant(number - head.number) === true;
  }

  #serviceFor({ service, shard, first }: Wish): Acceptor | undefined {
    const { sharding } = this;
    const { member, group = '' } = sharding.shards[first] ?? {};
    const running = this.#running.get(group);
    const offset = shard - first;
    if (!running || !member || sharding.end) return undefined;
    if (service === 'term') return running.terms?.wake(offset);
    if (service !== 'watch' || !canServe(member) || !partAt(member.replica.state as ShardState, offset))
      return undefined;
    const watched = running.watched.getOrInsertComputed(offset, () => new Watched(sharding, member, offset));
    return watched.check() ? watched : undefined;
  }

  #poll(shard: LocalShard): void {
    const { sharding } = this;
    const { host, settings } = sharding;
    const { member, group, number: first } = shard;
    if (!member && !this.#running.has(group)) return;
    const running = this.#running.getOrInsertComputed(group, (): Running => ({
      first,
      watched: new Map(),
      begunAt: -Infinity,
    }));
    const isChosen = !!settings.layer && serverOf(sharding, shard, 'term')?.node === host.incarnation.id;
    const lacksTerm = !running.tenure?.check(isChosen && !sharding.end) && isChosen;
    running.terms?.check();
    const ended = [...running.watched].filter(([, each]) => !each.check(!sharding.end));
    if (!member || sharding.end || !canServe(member)) return running.watched.clear();
    if (ended.length === 0 && !lacksTerm) return;
    const pause = running.begunAt + pauseMillis - host.runtime.now();
    if (pause > 0) return sharding.wake(pause);
    running.begunAt = host.runtime.now();
    for (const [offset] of ended) running.watched.delete(offset);
    if (lacksCode(sharding, shard)) sharding.wake(pauseMillis);
    else if (lacksTerm) void this.#coordinate(running, (running.tenure = new Tenure(sharding, member)));
  }

  async #coordinate(running: Running, tenure: Tenure): Promise<void> {
    if (!(await tenure.claim()) || !tenure.check()) return;
    running.terms = new Terms(tenure, running.first);
    this.connections.admitWaiting();
  }
}
