/**
 * One user's request for a page. It reads a *window* of the index, which grows while the rules hide too much of it.
 *
 * Invariant: up to `hiddenMax` and the bytes of a window, a page and its cursor are as if the hidden objects did not exist.
 */
import { CallFailed, type IndexPage, type IndexRange, type ObjectIndex, type User } from '../../../objects/index.js';
import type { Exposure } from '../exposing.js';
import { Problem } from '../problem.js';

/** A page skips so many hidden objects. Beyond that it is short, and its cursor leads on. */
const hiddenMax = 1000;
/** So many calls of `allow` run at once for one page. */
const batchSize = 32;

/** The first objects of a range, before the rules. */
export type Window = IndexPage<unknown>;

/** What has been checked about a request. */
export interface Admitted {
  /** Names the query. */
  readonly title: string;
  readonly exposure: Exposure;
  readonly user: User;
  readonly index: ObjectIndex<unknown, unknown>;
  readonly range: IndexRange<unknown>;
  readonly limit: number;
  readonly seal: (cursor: string) => Promise<string>;
  /** Learns of an object for which `watch` has thrown. */
  readonly onHidden: (error: unknown) => void;
  readonly jsonOf: (page: unknown) => string;
}

/** Use it for one window at a time. */
export class Query {
  /** Of the window. One more item than the page has says whether another page follows. */
  #size: number;
  /** True once a window has had too many bytes. It then grows no more. */
  #hasShrunk = false;
  /** What `allow` has said about the keys of the last window. */
  #verdicts = new Map<string, boolean>();

  constructor(readonly admitted: Admitted) {
    this.#size = admitted.limit + 1;
  }

  /** That of the window. */
  get range(): IndexRange<unknown> {
    return { ...this.admitted.range, limit: this.#size, cursors: true };
  }

  /** The present page, as JSON. */
  async read(): Promise<string> {
    try {
      const page = await this.pageIn(await this.admitted.index.list(this.range));
      if (page !== undefined) return page;
    } catch (error) {
      if (!this.shrinksAfter(error)) throw error;
    }
    return this.read();
  }

  /** True if a grown window was too large: `range` has then shrunk, and the page may be short. */
  shrinksAfter(error: unknown): boolean {
    const sizeMin = this.admitted.limit + 1;
    if (this.#size === sizeMin || this.problemOf(error)?.code !== 'too-large') return false;
    this.#size = Math.max(sizeMin, Math.floor(this.#size / 2));
    this.#hasShrunk = true;
    return true;
  }

  /** The page as JSON. Undefined if the window was too small: `range` has then grown. */
  async pageIn(window: Window): Promise<string | undefined> {
    const { limit, seal, jsonOf } = this.admitted;
    const shown = await this.#shownIn(window);
    const isFull = shown.length > limit;
    const sizeMax = limit + 1 + hiddenMax;
    if (!isFull && window.cursor !== undefined && !this.#hasShrunk && this.#size < sizeMax) {
      this.#size = Math.min(sizeMax, 2 * this.#size);
      return undefined;
    }
    const cursor = isFull ? shown[limit - 1]?.cursor : window.cursor;
    const items = shown.slice(0, limit).map(({ key, value }) => ({ key, value }));
    return jsonOf({ items, cursor: cursor && (await seal(cursor)), isIncomplete: window.isIncomplete });
  }

  /** What a client may know of an index's failure. Undefined if that is nothing. */
  problemOf(error: unknown): Problem | undefined {
    if (!(error instanceof CallFailed)) return undefined;
    const { title } = this.admitted;
    if (error.code === 'too-large') return new Problem('too-large', `give ${title} a lower limit`);
    const mayPass = error.code === 'unavailable' || error.code === 'timeout';
    return mayPass ? new Problem('unavailable', `${title} cannot answer yet`) : undefined;
  }

  async #shownIn({ items }: Window): Promise<{ key: string; value: unknown; cursor: string | undefined }[]> {
    const { exposure, user, limit } = this.admitted;
    const { allow } = exposure.rules;
    const verdicts = new Map<string, boolean>();
    const judge = async (key: string) =>
      verdicts.set(key, this.#verdicts.get(key) ?? (await allow?.(user, key)) === true);
    const shown = [];
    for (let at = 0; at < items.length && shown.length <= limit; at += batchSize) {
      const batch = items.slice(at, at + batchSize);
      const failures = new Map<string, unknown>();
      if (allow)
        await Promise.all(batch.map(({ key }) => judge(key).catch((error: unknown) => failures.set(key, error))));
      for (const { key, state, cursor } of batch) {
        if (shown.length > limit) break;
        if (failures.has(key)) throw failures.get(key);
        if (allow && !verdicts.get(key)) continue;
        const value = this.#valueOf(key, state);
        // JSON refuses a promise, and so must a page that ends before it
        if (value instanceof Promise) this.admitted.jsonOf(value);
        if (value !== false) shown.push({ key, value, cursor });
      }
    }
    this.#verdicts = verdicts;
    return shown;
  }

  /** False hides the object. Another try would throw again, so one odd state must not hold up the list. */
  #valueOf(key: string, state: unknown): unknown {
    const { exposure, user, onHidden } = this.admitted;
    try {
      return exposure.rules.watch?.(state, user, key, true) ?? false;
    } catch (error) {
      onHidden(error);
      return false;
    }
  }
}
