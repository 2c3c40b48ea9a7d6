/** The member that `nact-groups member` runs: its start, its leave, and the events that it prints. */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { defaults } from '../../../lib/state/options.js';
import { domain, explain, type GroupRef, groups } from '../../groups/api/index.js';
import { type GroupsOptions, leaveDomain, ready, spawnReplicated, status, views } from '../../groups/api/index.js';
import { unwatched } from '../../groups/queues/deferred.js';
import type { Context } from '../../groups/types/context.js';
import { emptyState, copyState, applyMessage, type MemberMessage, type MemberState } from './member-state.js';
import { type NodeFlags, nodeOptions } from './node-flags.js';
import { openTransfers } from './transfer-progress.js';
import { printEvent } from './output.js';

/** Options of the command. */
export interface MemberCommand extends NodeFlags, Pick<GroupsOptions, 'voters' | 'directory'> {
  readonly group: string;
  readonly trace?: string;
  readonly weight: number;
  readonly heartbeat: number;
  readonly timeout?: number;
  readonly behindMax?: number;
}

/** Time between two polls of a member that has no state, in milliseconds. */
const pollMillis = 1000;

/** After so many milliseconds a graceful leave is given up. */
const leaveMillisMax = 15_000;

/** How long the command `exit` waits for earlier commands, in milliseconds. Without a quorum they may never end. */
const drainMillisMax = 10_000;

/** A running member. */
export class MemberSession {
  readonly system: ReturnType<typeof start>;
  ref!: GroupRef<MemberMessage, MemberState>;
  /** How long each delivery takes, in milliseconds. */
  slow = 0;
  /** True once the member was told to exit. */
  exiting = false;
  /** Set by the command `exit`. Resolves when the commands before it have had their time. */
  drained?: Promise<void>;
  /** Aborts the sends that run. */
  sending = new AbortController();
  readonly running = new Set<Promise<void>>();
  /** Resolves when the member has left, or rejects with the first error. */
  readonly ended = unwatched();

  constructor(readonly options: MemberCommand) {
    const { voters, directory, trace, weight: weights, behindMax } = options;
    const { heartbeat, timeout = Math.max(defaults.timeout, 10 * heartbeat) } = options;
    const rules = { voters, weights, detector: { heartbeat, timeout }, limits: { behindMax } };
    // the member's state is only for trying things out
    const own = { directory, disposable: true, trace, onFailure: this.ended.reject };
    this.system = start(groups({ ...nodeOptions(options), ...rules, ...own }));
    ready(this.system).then(
      () => this.print('ready', { node: domain(this.system).self }),
      // an exit before the node is ready, or while it is cut off, is not an error
      (error: Error) => this.exiting || this.ended.reject(error),
    );
  }

  /** Prints an event. */
  print(event: string, fields: object): void {
    const texts = Object.entries(fields)
      .filter(([, value]) => value !== undefined && value !== '')
      .map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`);
    printEvent(this.options.json, `${event} ${texts.join(' ')}`, { event, ...fields });
  }

  /** Spawns the member and prints its events. */
  spawn(): void {
    const { system, options } = this;
    const showTransfer = openTransfers();
    this.ref = spawnReplicated(system, this.#apply, options.group, {
      initialState: emptyState(),
      order: options.directory === undefined ? 'fifo' : 'total',
      snapshot: copyState,
      // programs read the output under --json, and need no progress
      ...(options.json ? {} : { onTransfer: (progress) => showTransfer(progress, domain(system).self) }),
    });
    views(this.ref).subscribe(({ id, members, primary, cause }) =>
      this.print('view', { id, members: members.map(({ name }) => name), primary, cause }),
    );
    status(this.ref).subscribe((value) => this.print('status', { status: value, why: explain(this.ref).why }));
    if (options.directory !== undefined) this.#printWaiting(this.ref);
  }

  readonly #apply = (state: MemberState, message: MemberMessage, ctx: Context): MemberState | Promise<MemberState> => {
    if (!(message instanceof Uint8Array)) {
      if (message.type === 'say' && !ctx.recovering) this.print('say', { from: ctx.from.name, text: message.text });
      if (message.type === 'ask') ctx.reply(`${ctx.me.name}: ${message.text}`);
    }
    const next = applyMessage(state, message, ctx.from.id, ctx.position);
    return this.slow === 0 ? next : sleep(this.slow, next);
  };

  /** Prints what the member waits for, once it has waited for a second and whenever that changes. */
  #printWaiting(ref: this['ref']): void {
    let shown = '';
    const timer = setInterval(() => {
      const now = explain(ref);
      const waiting = now.status === 'active' ? [] : lasting(now.waiting);
      if (waiting.length > 0 && waiting.join() !== shown) this.print('waiting', { waiting });
      shown = waiting.join();
    }, pollMillis).unref();
    status(ref).subscribe({ complete: () => clearInterval(timer) });
  }

  /** Ends the sends that run. */
  stopSending(): void {
    this.sending.abort();
    this.sending = new AbortController();
  }

  /** Ends running sends, and waits a limited time for the commands so far. Later ones may send nothing. */
  async drain(): Promise<void> {
    this.stopSending();
    await Promise.race([Promise.all(this.running), sleep(drainMillisMax)]);
    this.exiting = true;
  }

  /** Leaves the domain and ends the command. */
  async exit(): Promise<void> {
    this.exiting = true;
    this.stopSending();
    setTimeout(this.ended.reject, leaveMillisMax, new Error(`could not leave within ${leaveMillisMax / 1000} s`));
    await leaveDomain(this.system);
    this.ended.resolve();
  }
}

/** The causes that have a duration, without it. They name the command `force` in the place of the library's call. */
function lasting(causes: readonly string[]): string[] {
  return causes
    .flatMap((cause) => /^(.*), for \d+ s$/s.exec(cause)?.[1] ?? [])
    .map((cause) =>
      cause.replace(/forceOn\(\['(.*?)'\]\)/, (_, names: string) => `'force ${names.replaceAll("', '", ' ')}'`),
    );
}
