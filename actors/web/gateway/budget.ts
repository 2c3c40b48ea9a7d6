/** Bounds what each client, and all together, can make a gateway hold. */
import { checkCount, checkOptions, invalid } from '../../groups/errors/checks.js';
import { Problem } from './problem.js';
import type { GatewayLimits } from './types.js';

/** The limits, with their defaults. */
export type Limits = { readonly [Name in keyof GatewayLimits]-?: number };

const dayMillis = 86_400_000;

const names = 'bodyBytesMax depthMax bodyMillis streamMillis heartbeatMillis callsMax subscriptionsMax bytesMax';

/** Checks the limits. Throws `InvalidOption`. */
export function limitsIn(given: GatewayLimits): Limits {
  checkOptions('limits', given, names.split(' '));
  const { bodyBytesMax = 64 * 1024, depthMax = 32, bodyMillis = 5000 } = given;
  const { streamMillis = 60_000, heartbeatMillis = 1000 } = given;
  const { callsMax = 256, subscriptionsMax = 1024, bytesMax = 256 * 1024 * 1024 } = given;
  const limits = {
    bodyBytesMax,
    depthMax,
    bodyMillis,
    streamMillis,
    heartbeatMillis,
    callsMax,
    subscriptionsMax,
    bytesMax,
  };
  for (const [name, value] of Object.entries(limits)) checkCount(`limits.${name}`, value);
  if (limits.heartbeatMillis > dayMillis)
    throw invalid('limits.heartbeatMillis', `at most ${dayMillis}`, limits.heartbeatMillis);
  return limits;
}

/** What requests hold. */
class Usage {
  calls = 0;
  subscriptions = 0;
  bytes = 0;
}

/** The usage of all clients. */
export class Budget {
  bytes = 0;
  readonly clients = new Map<unknown, Usage>();

  constructor(readonly limits: Limits) {}
}

/** What one request holds. */
export class Share extends Usage {
  constructor(
    private readonly budget: Budget,
    private readonly client: unknown,
  ) {
    super();
  }

  /** The most bytes that it could take in addition, if the gateway served nothing else. */
  get bytesLeftAtBest(): number {
    return Math.floor(this.budget.limits.bytesMax / 2) - this.bytes;
  }

  /** Takes more, or with a negative amount gives back. Throws a {@link Problem} beyond a limit. */
  take(what: keyof Usage, amount: number): void {
    if (!this.tryTake(what, amount))
      throw new Problem('too-many', `you would hold too many ${what} at this gateway: try again later`);
  }

  /** The same, but false beyond a limit. */
  tryTake(what: keyof Usage, amount: number): boolean {
    const { budget, client } = this;
    const usage = budget.clients.get(client) ?? new Usage();
    // a client gets no more than is still free, so none can take all from the others
    const most = what === 'bytes' ? budget.limits.bytesMax - budget.bytes - amount : budget.limits[`${what}Max`];
    if (amount > 0 && usage[what] + amount > most) return false;
    usage[what] += amount;
    this[what] += amount;
    if (what === 'bytes') budget.bytes += amount;
    if (usage.calls + usage.subscriptions + usage.bytes === 0) budget.clients.delete(client);
    else budget.clients.set(client, usage);
    return true;
  }

  /** An empty share of the same client, which may outlive the request. Its taker must release it. */
  fork(): Share {
    return new Share(this.budget, this.client);
  }

  /** Gives all back. */
  release(): void {
    for (const what of ['calls', 'subscriptions', 'bytes'] as const) if (this[what] > 0) this.take(what, -this[what]);
  }
}
