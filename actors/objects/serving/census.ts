/**
 * Walks through a shard's states and rows, and tries the code on each (rule SC4). So it names the objects that this code
 * cannot take, and tells which versions are stored. As a *migration* it also rewrites them.
 *
 * Invariant: a walk begins behind all work that is under way. So nothing that earlier code has begun commits behind it.
 */
import { type CensusWish, distinctVersions } from '../../groups/admin/census.js';
import type { Packed } from '../../storage/codec/packed.js';
import { Semaphore } from '../../storage/semaphore.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import type { CensusQuery, ShardCensus } from '../client/query-wire.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Indexer } from '../indexes/indexer.js';
import { Scan } from '../indexes/scan.js';
import { isBrokenInvariant } from '../model/assert.js';
import { convertingIn, mayFailToRead, stampOf, upgradesHeld } from '../model/readability.js';
import { isUnreadable } from '../model/upgrading.js';
import type { Census, Pairing } from '../replica/index-entries.js';
import { ObjectItems } from '../replica/rows/object-items.js';
import { renewedRows, renewedState, versionOf } from '../replica/rows/renewing.js';
import { rewriteRows, rewriteState, rowsFrom } from './migration.js';

/** While a new version is to come, it looks for that after so many milliseconds. */
const pollMillis = 1000;
/** A step reads the rows of so many objects at a time. */
const readersMax = 32;
/** A report says why for so many of a shard's failed objects. */
const failuresMax = 3;

/** What one step has found in one object. The versions are the earlier ones that stay stored. */
interface Finding {
  readonly states: number[];
  readonly rows: number[];
  isRewritten?: boolean;
  failure?: string;
}

/** Takes the census of one shard during one term. */
export class CensusTaker {
  readonly #coordinator: Coordinator;
  #census: Census | undefined;
  #scan: Scan | undefined;
  /** They may show users' data, so no file gets them. */
  #failures: string[] = [];
  #cancelPoll: (() => void) | undefined;

  constructor(
    private readonly indexer: Indexer,
    private readonly turns: Semaphore,
  ) {
    this.#coordinator = indexer.coordinator;
    this.#census = indexer.catalog.notes.census;
    const { rowVersionsMin } = this.#coordinator.type;
    for (const [name, version] of Object.entries(this.#census?.converting ?? {}))
      rowVersionsMin.set(name, Math.max(version, rowVersionsMin.get(name) ?? 0));
    this.#coordinator.onEnd(() => {
      this.#scan?.stop();
      this.#cancelPoll?.();
    });
    // the failed objects are named again, since the log of an earlier term may be elsewhere
    if (this.#census?.from !== undefined) this.#begin(this.#census);
    else if (this.#census?.failed) this.#restart(false);
    this.#poll();
  }

  /** Undefined if the term ends first. */
  async report({ wish, pairing }: CensusQuery): Promise<ShardCensus | undefined> {
    const { term, runtime } = this.#coordinator;
    const partners = pairing ? this.#pair(pairing) : [];
    this.#follow(!pairing);
    if (wish) this.#grant(wish);
    const {
      objects = 0,
      rewritten = 0,
      failed = 0,
      states = [],
      rows = [],
      converting = {},
      from,
    } = this.#census ?? {};
    const counts = { shards: 1, shardsDone: from === undefined ? 1 : 0, objects, rewritten, failed };
    const versions = { running: [term.version], states, rows, converting, ...this.#floors };
    const report = { ...counts, ...versions, partners, failures: [...this.#failures] };
    if (!(await this.#coordinator.confirmed())) return undefined;
    return {
      kind: 'census',
      ...report,
      upgrades: upgradesHeld(runtime.port.agreement(), term.version, Object.keys(converting)),
    };
  }

  get #floors(): Pick<Census, 'floor' | 'rowFloor'> {
    const { floor = 0, rowFloor = 0 } = this.#census ?? {};
    return { floor, rowFloor };
  }

  /** Stores further partners of a switch, and gives all. */
  #pair({ name, partners: more }: Pairing): readonly string[] {
    const { catalog } = this.indexer;
    const known = catalog.notes.pairing?.name === name ? catalog.notes.pairing.partners : [name];
    const partners = [...new Set([...known, ...more])];
    if (partners.length > known.length) catalog.note({ pairing: { name, partners } });
    return partners;
  }

  #poll(): void {
    const { env, type, term } = this.#coordinator;
    this.#follow(false);
    if (term.version !== (type.versions[0]?.version ?? 0)) this.#cancelPoll = env.after(pollMillis, () => this.#poll());
  }

  /** Begins anew if other code has taken the census. A migration stays one. */
  #follow(isAsked: boolean): void {
    const { type, term, isOver } = this.#coordinator;
    const code = type.versions.find(({ version = 0 }) => version === term.version);
    const census = this.#census;
    if (!code || isOver || census?.stamp === stampOf(code) || !(isAsked || census || mayFailToRead(code))) return;
    this.#restart(census?.isMigration === true && census.from !== undefined);
  }

  #grant(wish: CensusWish): void {
    const census = this.#census;
    if (!census || (census.from !== undefined && (wish === 'recount' || census.isMigration))) return;
    const isClean = census.from === undefined && census.failed + census.states.length + census.rows.length === 0;
    if (wish === 'migrate' && isClean && census.isMigration) this.#record({ ...census, rewritten: 0 });
    else if (wish === 'migrate' || !isClean) this.#restart(wish === 'migrate');
  }

  #restart(isMigration: boolean): void {
    const counts = { objects: 0, rewritten: 0, failed: 0, states: [], rows: [] };
    const stamp = stampOf(this.#coordinator.code);
    const census = {
      stamp,
      isMigration,
      from: '',
      ...counts,
      converting: this.#census?.converting ?? {},
      ...this.#floors,
    };
    this.#failures = [];
    if (isMigration) this.#record(census);
    this.#begin(census);
  }

  #begin(census: Census): void {
    this.#census = census;
    this.#scan?.stop();
    this.#scan = new Scan(this.#coordinator, this.turns);
    void this.#walk(this.#scan, census);
  }

  /** An empty shard stays blank, since its next walk costs nothing. */
  #record(census: Census): void {
    const { catalog } = this.indexer;
    this.#census = census;
    if (census.objects > 0 || census.isMigration || catalog.notes.census) catalog.note({ census });
  }

  async #walk(scan: Scan, start: Census): Promise<void> {
    const coordinator = this.#coordinator;
    const keys = [...coordinator.activations.keys()];
    await Promise.all(keys.map((key) => new Promise((passed) => coordinator.enqueue(key, () => passed(key)))));
    if (!(await coordinator.confirmed())) return;
    for (let census = start; !scan.isStopped && census.from !== undefined; census = this.#census ?? census) {
      const before = census;
      await scan.inTurn(() => this.#step(scan, before));
    }
  }

  async #step(scan: Scan, census: Census): Promise<void> {
    const coordinator = this.#coordinator;
    this.#follow(false);
    const { keys, next } = await scan.keysFrom(census.from ?? '');
    const objects = (await scan.load(keys, () => ({}))).filter(({ data }) => data !== undefined);
    const visits = new Semaphore(coordinator.code.collections ? readersMax : objects.length);
    const findings = await Promise.all(
      objects.map(({ key, data = '' }) => visits.run(() => this.#visit(scan, key, data, census.isMigration === true))),
    );
    if (!(await coordinator.confirmed()) || scan.isStopped) return;
    const failures = findings.flatMap(({ failure }) => failure ?? []);
    const states = distinctVersions(census.states, ...findings.map((each) => each.states));
    const rows = distinctVersions(census.rows, ...findings.map((each) => each.rows));
    const { version } = coordinator.term;
    this.#failures = [...this.#failures, ...failures].slice(0, failuresMax);
    this.#follow(false);
    if (scan.isStopped) return;
    this.#record({
      ...census,
      from: next,
      objects: census.objects + objects.length,
      rewritten: census.rewritten + findings.filter(({ isRewritten }) => isRewritten).length,
      failed: census.failed + failures.length,
      states,
      rows,
      converting:
        next === undefined && rows.length === 0 ? {} : { ...census.converting, ...convertingIn(coordinator.code) },
      ...(next === undefined && { floor: states[0] ?? version, rowFloor: rows[0] ?? version }),
    });
  }

  /** A failure of the state leaves the rows to be looked at, and the reverse. */
  async #visit(scan: Scan, key: string, state: Packed, rewrites: boolean): Promise<Finding> {
    const coordinator = this.#coordinator;
    const { type, code, term } = coordinator;
    const finding: Finding = { states: [], rows: [] };
    const renew = async (stored: Packed[], versions: number[], isDue: () => boolean, rewrite: () => Promise<void>) => {
      try {
        if (isDue() && rewrites) {
          await rewrite();
          finding.isRewritten = true;
          return;
        }
      } catch (error) {
        finding.failure ??= this.#describe(key, error);
      }
      const earlier = stored.map((data) => versionOf(type, data)).filter((version) => version < term.version);
      versions.push(...distinctVersions(earlier).filter((version) => !versions.includes(version)));
    };
    await renew(
      [state],
      finding.states,
      () => renewedState(type, code, key, state) !== undefined,
      () => rewriteState(this.indexer, key),
    );
    const items = new ObjectItems(coordinator.rows, key);
    for (let from = code.collections ? '' : undefined; from !== undefined && !scan.isStopped;) {
      const start = from;
      const { rows, next } = await rowsFrom(coordinator, items, start);
      from = next;
      const rewrite = async (): Promise<void> => {
        from = await rewriteRows(coordinator, key, start);
        await coordinator.confirmed();
      };
      await renew(
        rows.map(([, data]) => data),
        finding.rows,
        () => renewedRows(type, code, key, rows).length > 0,
        rewrite,
      );
    }
    return finding;
  }

  #describe(key: string, error: unknown): string {
    if (isBrokenInvariant(error)) throw error;
    // an unreadable value has a warning of its own
    if (!isUnreadable(error)) this.#coordinator.runtime.notices.warnOfObject('upgrade', key, summaryOf(error));
    return error instanceof Error ? error.message : summaryOf(error);
  }
}
