/** Ends the streams of users whose rights have changed, also those that are still being admitted by the old rights. */
import type { Subscription } from 'rxjs';
import type { Environment } from '../../../groups/api/index.js';
import type { User } from '../../../objects/index.js';
import { GatewayGroup } from '../../../objects/client/gateway-group.js';
import { sleep } from '../../../groups/host/runtime/sleep.js';

/** A request waits so many milliseconds for the first join, which would end its stream. */
const joinMillis = 2000;

/** The time from the arrival of a request until its stream begins. */
export interface Admission {
  /** True if this user's rights have changed since it has begun. */
  isOutdated(user: User): boolean;
  end(): void;
}

/** Follows `rightsChanged` for one gateway. */
export class Rights {
  /** For each open admission: the ids so far. Undefined stands for all users. */
  readonly #heard = new Set<Set<string | undefined>>();
  readonly #following: Subscription;
  /** Undefined once this gateway has joined, or has been refused. */
  #joining: Promise<unknown> | undefined;

  /** `renew` ends the streams of one user, or of all. */
  constructor(
    private readonly env: Environment,
    renew: (userId: string | undefined) => void,
  ) {
    const gateways = GatewayGroup.of(env.system);
    this.#following = gateways.changedRights.subscribe((userId) => {
      for (const ids of this.#heard) ids.add(userId);
      renew(userId);
    });
    gateways.join();
    this.#joining = gateways.secret().then(() => (this.#joining = undefined));
  }

  /** Call it before `authenticate`. */
  async admit(): Promise<Admission> {
    GatewayGroup.of(this.env.system).checkStreams();
    if (this.#joining) await Promise.race([this.#joining, sleep(this.env, joinMillis)]);
    const ids = new Set<string | undefined>();
    this.#heard.add(ids);
    return { isOutdated: ({ id }) => ids.has(id) || ids.has(undefined), end: () => void this.#heard.delete(ids) };
  }

  close(): void {
    this.#following.unsubscribe();
  }
}
