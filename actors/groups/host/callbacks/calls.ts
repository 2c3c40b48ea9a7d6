/**
 * Calls users' functions and protects them from deadlocks. A group's function must not await something that can only happen after the
 * function has returned. The library rejects such a promise with {@link WouldDeadlock}.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { WouldDeadlock } from '../../errors/errors.js';
import type { Guard } from '../../queues/own-receipt.js';
import type { Host } from '../host.js';
import type { LocalMember } from '../local-member.js';

/** A call of a user's function. It is open until the function has returned, or until the promise that it returned is settled. */
interface UserCall {
  readonly member: LocalMember;
  open: boolean;
}

const calls = new AsyncLocalStorage<UserCall | undefined>();
let callsOpen = 0;

/** The member whose function is running, if the library takes that function for synchronous. */
let trusted: LocalMember | undefined;
const noSuspects: readonly (() => void)[] = [];
/**
 * Callbacks that reject the promises that the running function has requested, in case it turns out to be asynchronous.
 */
let suspects = noSuspects;

/**
 * Runs a member's function, so that {@link guard} can recognize calls from inside it.
 *
 * For asynchronous functions this takes an AsyncLocalStorage, which is slow. A function that has proved synchronous cannot await anything
 * and runs without it. If such a function returns a promise after all, the promises that it had requested until then reject.
 */
export function call<A, B, C>(member: LocalMember, f: (a: A, b: B, ctx: C) => unknown, a: A, b: B, ctx: C): unknown {
  return member.calls.isTrusted ? callTrusted(member, f, a, b, ctx) : callWatched(member, f, a, b, ctx);
}

/** Calls `f` under the AsyncLocalStorage. Separate from {@link call}, so that the fast path allocates no closures. */
function callWatched<A, B, C>(member: LocalMember, f: (a: A, b: B, ctx: C) => unknown, a: A, b: B, ctx: C): unknown {
  const open: UserCall = { member, open: true };
  callsOpen += 1;
  const close = () => {
    open.open = false;
    callsOpen -= 1;
  };
  let result: unknown;
  try {
    result = calls.run(open, () => f.call(ctx, a, b, ctx));
  } catch (error) {
    close();
    throw error;
  }
  if (isPromise(result)) {
    member.calls.notePromise();
    result.then(close, close);
  } else {
    close();
    member.calls.noteReturn();
  }
  return result;
}

/** As {@link call}, for a member whose functions have proved synchronous. */
export function callTrusted<A, B, C>(
  member: LocalMember,
  f: (a: A, b: B, ctx: C) => unknown,
  a: A,
  b: B,
  ctx: C,
): unknown {
  const outer = trusted;
  const outerSuspects = suspects;
  trusted = member;
  suspects = noSuspects;
  try {
    const result = f.call(ctx, a, b, ctx);
    if (isPromise(result)) {
      member.calls.notePromise();
      for (const refuse of suspects) refuse();
    }
    return result;
  } finally {
    trusted = outer;
    suspects = outerSuspects;
  }
}

/** Runs `f` outside of any function's call, so that it may await everything. */
export function apart<Result>(f: () => Result): Result {
  return calls.getStore() === undefined ? f() : calls.run(undefined, f);
}

/** True for a promise, or another object with a `then`. */
export function isPromise(value: unknown): value is Promise<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function';
}

/**
 * Returns an error if the caller is inside the group's own function. There it must not await `what`, which cannot happen before the
 * function returns. If that shows only later, `guard` returns nothing and calls `refuse` with the error then.
 */
export function guard(
  host: Host,
  group: string,
  what: string,
  refuse: (error: Error) => void,
): WouldDeadlock | undefined {
  if (trusted?.host === host && trusted.group === group) {
    suspects = [...suspects, () => refuse(new WouldDeadlock(group, what))];
  }
  const open = calls.getStore();
  return open?.open && open.member.host === host && open.member.group === group
    ? new WouldDeadlock(group, what)
    : undefined;
}

/** {@link guard} for the receipts of one node. */
class ReceiptGuard implements Guard {
  constructor(private readonly host: Host) {}

  isOn(): boolean {
    return trusted !== undefined || callsOpen > 0;
  }

  check(group: string, what: string, refuse: (error: Error) => void): WouldDeadlock | undefined {
    return guard(this.host, group, what, refuse);
  }
}

/** The guard for the receipts of a node. */
export function guardOf(host: Host): Guard {
  return host.extensions.get(ReceiptGuard, () => new ReceiptGuard(host));
}

/**
 * True if the caller is the member's function during a replay of the WAL. Its first run has sent the messages already.
 */
export function isRepeating(member: LocalMember): boolean {
  if (!member.replica.isRecovering) return false;
  const inside = calls.getStore()?.member;
  return trusted === member || (inside?.host === member.host && inside.group === member.group);
}

/** `expectDeterministic` listens here in its own processes, because it cannot wrap an export of an ES module. */
export const spies: { multicast: (() => void) | undefined } = { multicast: undefined };

/** The member whose function the caller is in, if any. */
export function applyingMember(): LocalMember | undefined {
  const open = callsOpen > 0 ? calls.getStore() : undefined;
  return trusted ?? (open?.open ? open.member : undefined);
}

/**
 * True if the caller is in the function of a group that is a target of `ctx.send`. Backpressure must not block such a
 * caller, since the backlog of sends may drain only when the function returns.
 */
export function isInTarget(): boolean {
  return (applyingMember()?.replica.systemState?.counters.size ?? 0) > 0;
}

/**
 * Called with each message to a group. Warns once if a replicated function sends it to another group at a replica where
 * `ctx.mine` is false: then every replica sends it.
 */
export function warnIfRepeated(target: string): void {
  const member = applyingMember();
  if (!member || member.replica.call?.mine !== false || member.group === target) return;
  if (member.settings.kind !== 'replicated' || !member.calls.noteDispatch()) return;
  member.log.warn(
    `the function of '${member.group}' dispatches to '${target}' at every replica, so that group gets the message ` +
      'several times. Use ctx.send, which delivers it once',
  );
}
