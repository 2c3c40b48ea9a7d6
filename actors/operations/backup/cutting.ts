/**
 * A *cut* is a prefix of each durable log, such that every send is pending at its source or applied at its target.
 *
 * It takes three rounds: all nodes hold their relays, all pin what their disks have, and all release. A held relay
 * transmits nothing and hears no confirmation. What it has transmitted before has its cause on all disks of the source,
 * and what it has heard before is on all disks of the target. So the pins fit, from whichever members they are taken.
 */
import { randomUUID } from 'node:crypto';
import { hasFolder, nodeOf, type NodeInfo } from '../../../lib/membership/configuration.js';
import { ownerOfGroup } from '../../../lib/shard-names.js';
import type { Page, Row } from '../../storage/store/volume.js';
import type { Backup } from '../../groups/types/backups.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { Operator } from '../../groups/admin/operator.js';
import { type Action, type AdminActions, RequestFailed } from '../../groups/admin/requests.js';
import { leftOutOf } from './left-out.js';
import { preparingMillis } from '../../groups/admin/backup/preparing.js';
import { decodeRows } from '../../groups/admin/backup/row-pages.js';
import type { Children } from '../../groups/admin/backup/trimming.js';

/** The time for an answer, and between two signs of life to the nodes. In milliseconds. */
const answerMillis = 3000;
const renewMillis = 10_000;

/** A log that a node has pinned. */
export type Pin = AdminActions['backup.pin']['answer']['logs'][number] & { readonly node: NodeInfo };

/** The size of a log with its rows. */
export function bytesOf({ bytes, volumes = [] }: Pin): number {
  return volumes.reduce((sum, volume) => sum + volume.bytes, bytes);
}

/** One attempt at a cut. */
export class Cut {
  /** When its checkpoints have last made progress. */
  progressedAt = -Infinity;
  readonly time = Date.now();
  /** The entries by which the ledgers tell shards from other groups. */
  marks: readonly string[] = [];
  children: Children = new Map();
  leftOut: Backup['leftOut'] = [];
  readonly id = randomUUID();
  #nodes: readonly NodeInfo[] = [];
  #renewal: NodeJS.Timeout | undefined;

  constructor(
    private readonly operator: Operator,
    private readonly wait: number,
  ) {}

  /** Resolves with the pins of each group, the smallest first. After a {@link RequestFailed} another cut may work. */
  async take(without: readonly string[], signal?: AbortSignal): Promise<Pin[][]> {
    const [id, config] = [this.id, await this.operator.domain(this.wait)];
    this.#nodes = config.nodes.filter(hasFolder);
    // nobody is held for the sake of a node that is dead, or of a group that is not there
    await this.#prepare(signal);
    const known = (await this.#askAll('groups.stored', null)).flat();
    // groups may have begun during the checkpoints
    const { groups: running } = await this.operator.domain(this.wait);
    wanted(known, without, running);
    const least = Math.max(...(await this.#askAll('backup.hold', { id })));
    const pinned = await this.#askAll('backup.pin', { id, least });
    this.marks = [...new Set(pinned.flatMap(({ marks }) => marks))];
    const released = await this.#askAll('backup.release', { id });
    if (released.some(({ hasLapsed, nodes }) => hasLapsed || nodes.some((node) => !nodeOf(config, node))))
      throw new RequestFailed('failed', 'nodes are too slow, or keep joining; try again when the domain is calmer');
    this.#renewal = setInterval(() => void this.#askAll('backup.release', { id }).catch(() => []), renewMillis);
    const all = this.#nodes.flatMap((node, i) => pinned[i]?.logs.map((log) => ({ ...log, node })) ?? []);
    all.sort((a, b) => bytesOf(a) - bytesOf(b));
    const pins = Map.groupBy(all, ({ group }) => group);
    const stored = pinned.flatMap((answer) => answer.stored);
    const unfit = new Map(pinned.flatMap((answer) => answer.unfit ?? []).map(({ group, why }) => [group, why]));
    const copied = wanted(stored, without, new Map<string, unknown>([...unfit, ...pins])).map((group) => {
      if (!pins.has(group)) throw new RequestFailed('failed', `no node can give '${group}': ${unfit.get(group)!}`);
      return pins.get(group) as Pin[];
    });
    this.leftOut = leftOutOf({ running, stored, marks: this.marks, copied: copied.flat().map(({ group }) => group) });
    this.children = new Map(
      copied.flat().flatMap(({ group, splitAt }) => (splitAt === undefined ? [] : [[group, splitAt]])),
    );
    const early = copied.flat().find(({ needs }) => needs !== undefined && !this.children.has(needs));
    if (!early) return copied;
    const why = `'${early.group}' is splitting, and has results of removed objects that only '${early.needs!}' can erase`;
    throw new RequestFailed('failed', `${why}; try again when that group serves, and do not leave it out`);
  }

  /** Waits for the nodes' checkpoints while any makes progress. A group whose checkpoint hangs may have another holder. */
  async #prepare(signal: AbortSignal | undefined): Promise<void> {
    let before = '';
    for (let waited = 0; waited < this.wait + answerMillis; waited += preparingMillis) {
      signal?.throwIfAborted();
      const progress = await this.#askAll('backup.hold', { id: this.id, prepares: true });
      if (progress.every((each) => each === 0)) return;
      if (progress.join() === before) continue;
      waited = 0;
      this.progressedAt = performance.now();
      before = progress.join();
    }
  }

  /** The next whole records of a pinned log. */
  read(pin: Pin, offset: number): Promise<Uint8Array> {
    return this.#read(pin, { id: this.id, offset });
  }

  /** The next rows of one of its volumes. */
  async readRows(pin: Pin, volume: number, from: string): Promise<Page<Row>> {
    const bytes = await this.#read(pin, { id: this.id, volume, from: Buffer.from(from, 'utf16le') });
    return { items: decodeRows(bytes.subarray(1)), isLast: bytes[0] === 1 };
  }

  /** It waits for a silent node only while that is in the domain. */
  async #read({ node, group }: Pin, args: AdminActions['backup.read']['args']): Promise<Uint8Array> {
    for (let waited = answerMillis; nodeOf(await this.operator.domain(this.wait), node.id); waited += answerMillis) {
      try {
        return await this.#ask(node, 'backup.read', args, group);
      } catch (error) {
        if (!(error instanceof RequestFailed) || error.code !== 'silent' || waited >= this.wait) throw error;
      }
    }
    throw new RequestFailed('silent', `${node.id} has gone with its log of '${group}'; try again`);
  }

  /** Ends the holds and the pins. Resolves with the longest hold, in milliseconds. */
  async close(): Promise<number> {
    clearInterval(this.#renewal);
    const config = await this.operator.domain(0).catch(() => undefined);
    const living = this.#nodes.filter(({ id }) => !config || nodeOf(config, id));
    const pauses = living.map((node) => this.#ask(node, 'backup.end', { id: this.id }).catch(() => 0));
    return Math.max(0, ...(await Promise.all(pauses)));
  }

  #askAll<A extends Action>(action: A, args: AdminActions[A]['args']): Promise<AdminActions[A]['answer'][]> {
    return Promise.all(this.#nodes.map((node) => this.#ask(node, action, args)));
  }

  #ask<A extends Action>(node: NodeInfo, action: A, args: AdminActions[A]['args'], group: string | null = null) {
    return this.operator.sendTo(node, { group, action, args }, answerMillis).catch((error: unknown) => {
      if (!(error instanceof RequestFailed)) throw error;
      // a hold ends by itself, so nothing is left in doubt
      throw error.code === 'uncertain' ? new RequestFailed('silent', `${node.id} has not answered in time`) : error;
    }) as Promise<AdminActions[A]['answer']>;
  }
}

/** The groups to copy. Throws unless all of them are `present`. */
function wanted(
  stored: readonly string[],
  without: readonly string[],
  present: ReadonlyMap<string, unknown>,
): string[] {
  const unknown = without.find((name) => !stored.some((group) => group === name || ownerOfGroup(group) === name));
  if (unknown !== undefined)
    throw new InvalidOption(`there is no durable group '${unknown}' to leave out; see nact-groups group list`);
  const groups = [...new Set(stored)].filter(
    (name) => !without.includes(name) && !without.includes(ownerOfGroup(name)),
  );
  if (groups.length === 0)
    throw new Error('there is nothing to copy: a backup holds only durable groups, and those need a directory');
  const absent = groups.filter((group) => !present.has(group)).map((group) => `'${group}'`);
  if (absent.length === 0) return groups.sort();
  const names = `${absent.slice(0, 5).join(', ')}${absent.length > 5 ? ` and ${absent.length - 5} more` : ''}`;
  const remedy = 'start a process that has it, delete the group, or leave it out with --without';
  throw new RequestFailed('missing', `no running node has the state of ${names}; ${remedy}`);
}
