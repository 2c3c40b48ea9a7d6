/** The member that `nact-groups member` runs: its start, its leave, and the events that it prints. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { start } from 'nact';
import { DiskFailed, domain, explain, flush, leaveDomain, spawnReplicated, status, views } from '../index.js';
import type { GroupRef } from '../index.js';
import { emptyState, copyState, applyMessage, type MemberMessage, type MemberState } from './member-state.js';
import type { NodeFlags } from './node-flags.js';
import { errorText } from './output.js';
import { openTransfers } from './transfer-progress.js';

/** Options of the command. */
export interface MemberCommand extends NodeFlags {
  readonly group: string;
  readonly voters?: number;
  readonly minimumNodes: number;
  readonly weight: number;
  readonly heartbeat: number;
  readonly timeout?: number;
  readonly behindMax?: number;
  readonly directory?: string;
  readonly trace?: string;
}

/** Time between two polls of a member that has no state, in milliseconds. */
const pollMillis = 1000;

/** After so many milliseconds a graceful leave is given up. */
const leaveMillisMax = 15_000;

/** How long the command `exit` waits for earlier commands, in milliseconds. Without a quorum they may never end. */
const drainMillisMax = 10_000;

/** A running member. */
export class MemberSession {
  ref!: GroupRef<MemberMessage, MemberState>;
  /** How long each delivery takes, in milliseconds. */
  slow = 0;
  /** True once the member was told to exit. */
  exiting = false;
  /** Set by the command `exit`. Resolves when the commands before it have had their time. */
  drained?: Promise<void>;
  hasFailed = false;
  /** Aborts the sends that run. */
  sending = new AbortController();
  readonly running = new Set<Promise<void>>();

  constructor(
    readonly options: MemberCommand,
    readonly system: ReturnType<typeof start>,
    readonly print: (event: Readonly<Record<string, unknown>>) => void,
    readonly end: (code: number) => void,
  ) {}
}

/** Spawns the member and prints its events. */
export function spawnMember(session: MemberSession): void {
  const { options, print } = session;
  const showTransfer = openTransfers();
  session.ref = spawnReplicated(
    session.system,
    (state: MemberState, message: MemberMessage, ctx) => {
      if (!(message instanceof Uint8Array) && message.type === 'say' && !ctx.recovering) {
        print({ event: 'say', from: ctx.from.name, text: message.text });
      }
      if (!(message instanceof Uint8Array) && message.type === 'ask') ctx.reply(`${ctx.me.name}: ${message.text}`);
      const next = applyMessage(state, message, ctx.from.id, ctx.position);
      return session.slow === 0 ? next : new Promise((resolve) => setTimeout(resolve, session.slow, next));
    },
    options.group,
    {
      initialState: emptyState(),
      ...(options.directory === undefined ? { order: 'fifo' } : { durable: true }),
      snapshot: copyState,
      // programs read the output under --json, and need no progress
      ...(options.json ? {} : { onTransfer: (progress) => showTransfer(progress, domain(session.system).self) }),
    },
  );
  views(session.ref).subscribe(({ id, members, primary, cause }) =>
    print({ event: 'view', id, members: members.map(({ name }) => name), primary, cause }),
  );
  status(session.ref).subscribe((value) => print({ event: 'status', status: value, why: explain(session.ref).why }));
  if (options.directory !== undefined) printWaiting(session);
}

/** Prints what the member waits for, once it has waited for a second and whenever that changes. */
function printWaiting({ ref, print }: MemberSession): void {
  let shown = '';
  const timer = setInterval(() => {
    const now = explain(ref);
    const waiting = now.status === 'active' ? [] : lasting(now.waiting);
    if (waiting.length > 0 && waiting.join() !== shown) print({ event: 'waiting', waiting });
    shown = waiting.join();
  }, pollMillis).unref();
  status(ref).subscribe({ complete: () => clearInterval(timer) });
}

/** The causes that have a duration, without it. They name the command `force` in the place of the library's call. */
function lasting(causes: readonly string[]): string[] {
  return causes
    .flatMap((cause) => /^(.*), for \d+ s$/s.exec(cause)?.[1] ?? [])
    .map((cause) =>
      cause.replace(/forceOn\(\['(.*?)'\]\)/, (_, names: string) => `'force ${names.replaceAll("', '", ' ')}'`),
    );
}

/** Ends the command with an error once its node has stopped by itself, or for its disk. */
export function failWithNode(session: MemberSession): void {
  const poll = async (): Promise<void> => {
    // a member that has ended rejects a flush with the cause
    const cause: unknown = await flush(session.ref).catch((error: unknown) => error);
    if (cause instanceof DiskFailed) fail(session, cause);
    else if (!session.exiting) fail(session, 'the node has stopped; its log says why');
  };
  domain(session.system).views.subscribe({ complete: () => void poll() });
}

/** Ends the command with the first error. */
export function fail(session: MemberSession, error: unknown): void {
  if (!session.hasFailed) process.stderr.write(`error: ${errorText(error)}\n`);
  session.hasFailed = true;
  session.end(1);
}

/** Ends the sends that run. */
export function stopSending(session: MemberSession): void {
  session.sending.abort();
  session.sending = new AbortController();
}

/** Ends running sends, and waits a limited time for the commands so far. */
export async function drain(session: MemberSession): Promise<void> {
  stopSending(session);
  await Promise.race([Promise.all(session.running), sleep(drainMillisMax)]);
}

/** Leaves the domain and ends the command. */
export async function exit(session: MemberSession): Promise<void> {
  session.exiting = true;
  stopSending(session);
  const timer = setTimeout(() => fail(session, `could not leave within ${leaveMillisMax / 1000} s`), leaveMillisMax);
  await leaveDomain(session.system);
  clearTimeout(timer);
  session.end(0);
}
