/**
 * The gateways of a domain as a group in memory. Its views say who is there. All else travels in direct messages, since
 * a multicast would wait for the slowest member.
 */
import { dispatch } from 'nact';
import { first } from 'rxjs';
import {
  domain,
  type Environment,
  GroupRefused,
  read,
  spawnMember,
  status,
  type View,
} from '../../../groups/api/index.js';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import { stackOf, thrownOf } from '../../../storage/codec/thrown.js';
import { Link, type Note, type Packet, type Peer } from './link.js';

const group = 'gateways+peers';

/** Its methods are called in the order of the events, outside of the member's actor and of any request. */
interface MeshListener {
  /** `isFirst`: this gateway has just joined, or stays alone, and these are all the others. */
  meet(peers: readonly Peer[], isFirst: boolean): void;
  hear(peer: Peer, note: Note): void;
  lose(peer: Peer, isGraceful: boolean): void;
}

/** A node's links to the other gateways. */
export class Mesh {
  readonly listeners: MeshListener[] = [];
  /** This gateway, which needs no group to reach itself. It is lost when the node stops. */
  readonly self: Peer = { isCrowded: false, send: (note) => this.#emit((each) => each.hear(this.self, note)) };
  readonly #links = new Map<string, Link>();
  /** True once the group has refused this node. */
  hasFailed = false;
  #hasJoined = false;
  #isFollowing = false;
  #isActive = false;
  #isAwake = false;

  constructor(readonly env: Environment) {
    env.onStop(() => {
      // the last words of the streams need not wait for their turn
      for (const link of this.#links.values()) link.forgetBatch();
      this.#flush();
      this.#stayAlone();
      this.#emit((each) => each.lose(this.self, true));
    });
  }

  /** Joins the group, once. After an exclusion the member joins again by itself. */
  join(): void {
    if (this.#hasJoined) return;
    this.#hasJoined = true;
    try {
      inEmptyContext(() => this.#spawn());
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Joins as soon as another gateway has. */
  follow(): void {
    if (this.#isFollowing || this.env.isStopped()) return;
    this.#isFollowing = true;
    const ours = domain(this.env.system);
    const isFounded = (): boolean => ours.groups.some(({ name }) => name === group);
    ours.views.pipe(first(isFounded, null)).subscribe(() => queueMicrotask(() => this.join()));
  }

  /** A timer that keeps no request's context. The result cancels it. */
  after(millis: number, run: () => void): () => void {
    return inEmptyContext(() => this.env.after(millis, run));
  }

  #spawn(): void {
    const member = spawnMember(this.env.system, () => null, group, {
      order: 'fifo',
      onView: (_state, view) => this.#takeView(view),
      onDirect: (_state, packet, { from }) => {
        const link = this.#links.get(from.id);
        link?.receive(packet as Packet).forEach((note) => this.#emit((each) => each.hear(link, note)));
      },
    });
    status(member).subscribe({
      next: (now) => {
        this.#isActive = now === 'active';
        this.#wake();
      },
      // the read of a member that has ended says why it has
      complete: () => void read(member, () => undefined).catch((error: unknown) => this.#fail(error)),
    });
  }

  #takeView({ previous, members, rank, left }: View): void {
    if (previous === null) for (const id of this.#links.keys()) this.#drop(id, false);
    for (const { id, cause } of left) this.#drop(id, cause === 'left');
    const met: Link[] = [];
    for (const { id, ref } of members.toSpliced(rank, 1)) {
      if (this.#links.has(id)) continue;
      const link = new Link(this, this.#wake, (packet) => dispatch(ref, packet));
      this.#links.set(id, link);
      met.push(link);
    }
    this.#emit((each) => each.meet(met, previous === null));
  }

  #drop(id: string, isGraceful: boolean): void {
    const link = this.#links.get(id);
    if (!link) return;
    this.#links.delete(id);
    link.forgetBatch();
    this.#emit((each) => each.lose(link, isGraceful));
  }

  #fail(error: unknown): void {
    this.hasFailed = true;
    this.#stayAlone();
    if (this.env.isStopped()) return;
    const remedy = error instanceof GroupRefused ? `; let authorize allow '${group}'` : '';
    this.env.warn(group, `this gateway shares no presence and no streams with the others: ${String(error)}${remedy}`);
  }

  #stayAlone(): void {
    for (const id of this.#links.keys()) this.#drop(id, false);
    this.#emit((each) => each.meet([], true));
  }

  readonly #wake = (): void => {
    if (this.#isAwake) return;
    this.#isAwake = true;
    inEmptyContext(() => this.env.beforeSend(() => this.#flush()));
  };

  #flush(): void {
    this.#isAwake = false;
    // during a view change the node would warn of each message to a member that is gone
    if (!this.#isActive || this.env.isStopped()) return;
    for (const link of this.#links.values()) link.flush();
  }

  #emit(tell: (listener: MeshListener) => void): void {
    const guarded = (listener: MeshListener): void => {
      try {
        tell(listener);
      } catch (error) {
        this.env.error(group, `a shared stream has failed at the gateway: ${stackOf(thrownOf(error))}`);
      }
    };
    inEmptyContext(() => queueMicrotask(() => this.listeners.forEach(guarded)));
  }
}
