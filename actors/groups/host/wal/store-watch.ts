/**
 * A watchdog that tells a hung store from a busy one. A store's calls may be slow because they wait for each other, for
 * compactions and for CPU time. So the timeout is long: the watch on the WALs notices sooner if the whole disk hangs.
 */
import type { Runtime } from '../runtime/runtime.js';

/** A store counts as hung after so many checks without progress. */
const idleLooksMax = 10;
const lookMillis = 1000;

/** The reads of one store, or its writes. They make progress if the oldest ends, or if `measure` gives a new result. */
export class StoreWatch {
  readonly #open = new Set<Promise<unknown>>();
  #idleLooks = 0;
  #timer: object | undefined;
  #measured: number | undefined;
  #isMeasuring = false;
  #endHang: (() => void) | undefined;

  constructor(
    private readonly runtime: Runtime,
    private readonly onHang: (ended: Promise<void>) => void,
    private readonly measure?: () => Promise<number>,
  ) {}

  add(call: Promise<unknown>): Promise<unknown> {
    if (this.#open.size === 0) this.#lookLater();
    this.#open.add(call);
    return call.finally(() => {
      const [oldest] = this.#open;
      this.#open.delete(call);
      if (oldest === call) this.#noteProgress();
      if (this.#open.size === 0) this.runtime.cancel(this.#timer);
    });
  }

  #noteProgress(): void {
    this.#idleLooks = 0;
    this.#endHang?.();
    this.#endHang = undefined;
  }

  #lookLater(): void {
    this.#timer = this.runtime.after(lookMillis, () => void this.#look(), 'background');
  }

  async #look(): Promise<void> {
    this.#lookLater();
    this.#idleLooks += 1;
    if (this.#idleLooks === idleLooksMax) this.onHang(new Promise((resolve) => (this.#endHang = resolve)));
    if (!this.measure || this.#isMeasuring) return;
    const before = this.#measured;
    this.#isMeasuring = true;
    // the open calls report a failure
    this.#measured = await this.measure().catch(() => before);
    this.#isMeasuring = false;
    if (this.#measured !== before) this.#noteProgress();
  }
}
