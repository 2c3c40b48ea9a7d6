/**
 * `ctx.collections`. A read sees the run's writes up to its call, over the rows with which the run began. No other run
 * changes those meanwhile, so reads need no journal.
 */
import { InvalidOption } from '../../groups/api/index.js';
import { inEmptyContext } from '../../groups/host/runtime/async-context.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';
import { isBrokenInvariant } from '../model/assert.js';
import type { Collection, RowRange } from '../model/collection-types.js';
import { CallFailed } from '../model/errors.js';
import type { Write } from '../replica/records/shard.js';
import type { ObjectItems } from '../replica/rows/object-items.js';
import { overlaid, pageOf, type Query, queryOf } from '../replica/rows/queries.js';
import { RowCodec } from '../replica/rows/row-codec.js';
import { type Run, scopes } from './run.js';

/** A list may take so many bytes. */
const listBytesMax = 16 * 1024 * 1024;
/** Rows in memory come without a wait. After so many, the event loop gets a turn. */
const rowsPerTurn = 2000;

/** The collections of one run. */
export class RunCollections {
  readonly byName: Readonly<Record<string, Collection<unknown, unknown>>>;
  #rowsRead = 0;
  #lastRead: Promise<unknown> | undefined;

  /** `mayChange` is false if a write can have no effect. `promised` makes a promise fit for the method. */
  constructor(
    private readonly run: Run,
    private readonly mayChange: () => boolean,
    private readonly promised: <Result>(promise: Promise<Result>) => Promise<Result>,
  ) {
    this.byName = Object.fromEntries(Object.keys(run.code.collections ?? {}).map((name) => [name, this.#open(name)]));
  }

  #open(name: string): Collection<unknown, unknown> {
    const { runner, key: own, code } = this.run;
    const codec = new RowCodec(runner.type, own, name, code);
    const rethrow = (error: unknown): never => this.#rethrow(error);
    return {
      get: (key) => this.promised(this.#get(codec, key).catch(rethrow)),
      list: (range) => this.promised(this.#list(codec, name, range).catch(rethrow)),
      set: (key, value) => {
        if (this.mayChange()) this.#write(codec.writeOf(key, value));
      },
      delete: (key) => {
        if (this.mayChange()) this.#write([codec.storedKey(key), null]);
      },
    };
  }

  #write(write: Write): void {
    if (this.run.copy.isRemoved && write[1] !== null) {
      const remedy = 'delete the old rows instead, or set the new ones in a later call';
      throw new InvalidOption(`${this.run.title} sets a row after ctx.remove(), which would lose it: ${remedy}`);
    }
    try {
      this.run.copy.write(write);
    } catch (error) {
      this.#rethrow(error);
    }
  }

  /**
   * A broken invariant is not the method's to catch. It is thrown outside of the run, where it ends the process. In case
   * the program outlives that, the run ends too, and its code gets only the news of that.
   */
  #rethrow(error: unknown): never {
    if (!isBrokenInvariant(error)) throw error;
    const { run } = this;
    const raise = (): never => {
      throw error;
    };
    inEmptyContext(() => run.runner.type.env.soon(raise));
    const why = `${run.titleWithUser} has met a bug in nact-groups, and commits nothing`;
    if (run.isOpen) run.abort(new CallFailed('unavailable', why));
    throw run.refusal();
  }

  async #get(codec: RowCodec, given: unknown): Promise<unknown> {
    const key = codec.storedKey(given);
    const own = this.run.copy.writes?.get(key);
    const data = await this.#read((items) => (own ? (own[1] ?? undefined) : items.get(key)));
    return data === undefined ? undefined : codec.rowIn([key, data])[1];
  }

  async #list(codec: RowCodec, name: string, range: RowRange<unknown> | undefined): Promise<[unknown, unknown][]> {
    const query = queryOf(name, range);
    const own = this.#writesIn(query);
    const page = await this.#read((items) => pageOf(overlaid(items.range(query), own, query), query, listBytesMax));
    this.#rowsRead += page.items.length + own.length;
    return codec.rowsIn(page);
  }

  /** Those that can matter for the page. The method may write more while rows are fetched. */
  #writesIn(query: Query): (readonly [string, Write])[] {
    const found = [];
    let sets = 0;
    for (const each of this.run.copy.writes?.range(query) ?? []) {
      if (sets === query.limit) break;
      found.push(each);
      if (each[1][1] !== null) sets += 1;
    }
    return found;
  }

  /** Reads end in the order of their calls, since a later run may find other rows in its cache. */
  #read<Result>(f: (items: ObjectItems) => Result): Promise<Result> {
    const earlier = this.#lastRead;
    const read = this.#fetch(f).finally(() => earlier);
    this.#lastRead = read.catch(() => undefined);
    return read;
  }

  async #fetch<Result>(f: (items: ObjectItems) => Result): Promise<Result> {
    const { run } = this;
    const { runner } = run;
    scopes.getStore()?.step?.readsRows();
    this.#rowsRead += 1;
    if (this.#rowsRead > rowsPerTurn) {
      await nextTurn(runner.type.env);
      this.#rowsRead = 0;
    }
    if (!run.isOpen) throw run.refusal();
    const { items } = run.copy;
    const read = (): [Result] => [f(items)];
    const found = await runner.load(read, read);
    if (!found && run.isOpen) run.replace();
    if (!found || !run.isOpen) throw run.refusal();
    return found[0];
  }
}
