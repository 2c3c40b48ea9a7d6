/**
 * The group of all gateways in a domain. Its state is the secret that seals cursors, and its messages are the ids of users
 * whose rights have changed.
 */
import { randomBytes } from 'node:crypto';
import type { Ref } from 'nact';
import { Subject } from 'rxjs';
import {
  domain,
  environment,
  type FullEnvironment,
  type GroupRef,
  groupRef,
  leave,
  multicast,
  NotAMember,
  read,
  spawnMember,
  spawnReplicated,
  views,
} from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { inEmptyContext } from '../../groups/host/runtime/async-context.js';
import { lacksReplica } from '../../groups/errors/lacks-replica.js';

const group = 'gateways+cursors';
const secretBytes = 64;

/** One node's part in it. */
export class GatewayGroup {
  /** Gives a user's id. Undefined stands for all users: this node has just joined, and may have missed some. */
  readonly changedRights = new Subject<string | undefined>();
  #secret = randomBytes(secretBytes).toString('hex');
  #member: GroupRef<string, string> | undefined;
  #failure: unknown;
  /** A script's last look at the domain. It never rejects. */
  #looking: Promise<unknown> = Promise.resolve();

  constructor(private readonly env: FullEnvironment) {}

  /** Returns the same for all actors of a system, since a node can have only one member of a group. */
  static of(ref: Ref<never>): GatewayGroup {
    const env = environment(ref);
    return extensionsOf(env).get(GatewayGroup, () => new GatewayGroup(environment(env.system)));
  }

  /** Makes this node a member, once, unless it is a script. {@link secret} logs a refusal. */
  join(): void {
    if (this.#member || this.#failure !== undefined || this.env.isScript) return;
    const take = (secret: string, userId: string): string => {
      this.#tell(userId);
      return secret;
    };
    try {
      // the secret is no data of the user's, so the last node reports no loss
      const props = { initialState: this.#secret, isEmpty: () => true, durable: false };
      this.#member = inEmptyContext(() => spawnReplicated(this.env.system, take, group, props));
      views(this.#member).subscribe(({ previous }) => previous === null && this.#tell(undefined));
    } catch (error) {
      this.#failure = error;
    }
  }

  /** Where the id of a user goes. Without gateways this node founds the group, since no message may wait for one. */
  get target(): GroupRef<string> {
    if (!this.#exists) this.join();
    return groupRef<string>(this.env.system, group);
  }

  /** Resolves when all gateways have the id. One that joins later judges all users anew. */
  async send(userId: string): Promise<void> {
    if (this.env.isScript && !this.#exists) {
      await this.#look();
      if (!this.#exists) return;
    }
    await multicast(this.target, userId, { uniform: true }).delivered;
  }

  /** Throws in a script, whose gateway would not hear of changed rights. */
  checkStreams(): void {
    if (this.env.isScript) throw new NotAMember(group, lacksReplica("subscribe at a server's gateway"));
  }

  get #exists(): boolean {
    return domain(this.env.system).groups.some(({ name, members }) => name === group && members.length > 0);
  }

  /** Brings this node's picture of the domain up to date: a join comes after all earlier changes. */
  #look(): Promise<void> {
    const look = this.#looking.then(async () => {
      const member = inEmptyContext(() => spawnMember(this.env.system, () => null, `${group}+clients`));
      await read(member, () => undefined, { linearizable: true }).finally(() => leave(member));
    });
    this.#looking = look.catch(() => undefined);
    return look;
  }

  /** Outside of the group, a node goes on with the last that it knows. */
  async secret(): Promise<Buffer> {
    const { env } = this;
    try {
      if (!this.#member) throw this.#failure;
      this.#secret = await read(this.#member, (state) => state);
    } catch (error) {
      const effect = 'so this gateway does not hear rightsChanged, and others may refuse its cursors';
      if (!env.isStopped() && !env.isLeaving() && !env.isScript)
        env.warn(
          group,
          `this node is not in the group '${group}', ${effect}: ${String(error)}; let groups and authorize allow it`,
        );
    }
    return Buffer.from(this.#secret, 'hex');
  }

  /** Listeners run outside of the member's function. */
  #tell(userId: string | undefined): void {
    inEmptyContext(() => queueMicrotask(() => this.changedRights.next(userId)));
  }
}
