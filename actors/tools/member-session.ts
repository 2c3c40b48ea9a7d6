/** The member that `nact-groups member` runs: its start, its leave, and the events that it prints. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { start } from 'nact';
import { domain, explain, leaveDomain, spawnReplicated, status, views, type GroupRef } from '../index.js';
import { errorText } from './error-text.js';
import { diskFailureOf, watchWaiting } from './member-disk.js';
import { emptyState, copyState, applyMessage, type MemberMessage, type MemberState } from './member-state.js';
import type { NodeFlags } from './node-flags.js';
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
  readonly json?: boolean;
}

/** After so many milliseconds a graceful leave is given up. */
const leaveMillisMax = 15_000;

/** How long the command `exit` waits for earlier commands, in milliseconds. Without a quorum they may never end. */
const drainMillisMax = 10_000;

/** A running member. */
export interface Session {
  readonly options: MemberCommand;
  readonly system: ReturnType<typeof start>;
  ref: GroupRef<MemberMessage, MemberState>;
  /** How long each delivery takes, in milliseconds. */
  slow: number;
  /** True once the member was told to exit. */
  exiting: boolean;
  /** Set by the command `exit`. Resolves when the commands before it have had their time. */
  drained?: Promise<unknown>;
  hasFailed: boolean;
  /** Functions that end running sends. */
  readonly stops: Set<() => void>;
  readonly running: Set<Promise<void>>;
  readonly print: (event: Readonly<Record<string, unknown>>) => void;
  readonly end: (code: number) => void;
}

/** Spawns the member and prints its events. */
export function spawnMember(session: Session): void {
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
  views(session.ref).subscribe((view) =>
    print({
      event: 'view',
      id: view.id,
      members: view.members.map(({ name }) => name),
      primary: view.primary,
      cause: view.cause,
    }),
  );
  status(session.ref).subscribe((value) => {
    const { why } = explain(session.ref);
    print({ event: 'status', status: value, why });
  });
  if (options.directory !== undefined) watchWaiting(session.ref, (waiting) => print({ event: 'waiting', waiting }));
}

/** Ends the command with an error once its node has stopped by itself, or for its disk. */
export function failWithNode(session: Session): void {
  const look = async (): Promise<void> => {
    const failure = await diskFailureOf(session.ref);
    if (failure || !session.exiting) fail(session, failure ?? 'the node has stopped; its log says why');
  };
  domain(session.system).views.subscribe({ complete: () => void look() });
}

/** Ends the command with the first error. */
export function fail(session: Session, error: unknown): void {
  if (!session.hasFailed) process.stderr.write(`error: ${errorText(error)}\n`);
  session.hasFailed = true;
  session.end(1);
}

/** Ends running sends, and waits a limited time for the commands so far. */
export function drain({ stops, running }: Session): Promise<unknown> {
  for (const stop of stops) stop();
  return Promise.race([Promise.all(running), sleep(drainMillisMax)]);
}

/** Leaves the domain and ends the command. */
export async function exit(session: Session): Promise<void> {
  session.exiting = true;
  for (const stop of session.stops) stop();
  const timer = setTimeout(() => fail(session, `could not leave within ${leaveMillisMax / 1000} s`), leaveMillisMax);
  await leaveDomain(session.system);
  clearTimeout(timer);
  session.end(0);
}
