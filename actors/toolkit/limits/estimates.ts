/** Rate limits with `exact: false`. A process decides alone, from its replica plus its own takes in flight. */
import type { ToolLink } from '../link/link.js';
import { type Full, skewMillisMax, timeOf } from '../link/machine.js';
import { onePerLink } from '../link/registry.js';
import { type WindowCount, LimitState, type Take } from './state.js';

class Estimates {
  /** What this process has taken and the group has not applied yet, by name and key. */
  readonly #underWay = new Map<string, number>();
  /** What this process has allowed while it was cut off. The group never learns of it. */
  #alone = new LimitState();
  #lookedAt = 0;

  constructor(private readonly link: ToolLink<LimitState>) {}

  /** The count as far as this process knows. With `isAsStored`, an open window keeps the length that it has. */
  count(name: string, key: string, window: number, isAsStored: boolean, now = this.#now()): WindowCount {
    this.#alone.advance({ time: now });
    const agreed = this.link.machine?.look(name, key, window, { time: now, isLegacy: isAsStored });
    const alone = this.#alone.find(name, key, now);
    const used = (agreed?.[0] ?? 0) + (alone?.used ?? 0) + (this.#underWay.get(idOf(name, key)) ?? 0);
    return [used, agreed?.[1] ?? alone?.resetAt ?? (used > 0 ? now + window : now)];
  }

  /** Decides at once. Returns undefined if the group has to decide, because `slack` or `maxKeys` is used up. */
  take(op: Take, slack: number): WindowCount | Full | undefined {
    const [, name, key, cost, limit, window, maxKeys] = op;
    const { link } = this;
    if (!link.machine) return undefined;
    const now = this.#now();
    const [used, end] = this.count(name, key, window, false, now);
    const resetAt = used > 0 ? end : now + window;
    if (used + cost > limit) return [used, resetAt, false];
    if (link.isCurrent) {
      if ((this.#underWay.get(idOf(name, key)) ?? 0) + cost > slack) return undefined;
      if (used === 0 && (link.machine.limits.get(name)?.size ?? 0) >= maxKeys) return undefined;
      const call = link.enqueue(['take', name, key, cost, Infinity, window, Infinity], 'refuse');
      const arrived = this.track(op);
      call.settler = { resolve: arrived, reject: arrived };
    } else {
      const result = this.#alone.take(['take', name, key, cost, Infinity, resetAt - now, maxKeys], unmoved(now));
      if ('option' in result) return result;
    }
    return [used + cost, resetAt, true];
  }

  /** Counts a take as under way until the result is called. */
  track([, name, key, cost]: Take): () => void {
    const id = idOf(name, key);
    this.#underWay.set(id, (this.#underWay.get(id) ?? 0) + cost);
    return () => {
      const left = (this.#underWay.get(id) ?? 0) - cost;
      if (left > 0) this.#underWay.set(id, left);
      else this.#underWay.delete(id);
    };
  }

  /** The group's time. A process that has not learned it yet follows its own clock, which may be set back. */
  #now(): number {
    const now = timeOf(this.link);
    if (now < this.#lookedAt - skewMillisMax) this.#alone = new LimitState();
    return (this.#lookedAt = now);
  }

  /** Forgets what this process has allowed alone: for one key, or for all. */
  forget(name: string, key?: string): void {
    this.#alone.apply(key === undefined ? ['clear', name] : ['reset', name, key], '', unmoved(0));
  }
}

/** A turn under release 0.2.0's rules: an open window keeps its end, whatever length a later take gives. */
function unmoved(time: number): { readonly time: number; readonly isLegacy: true } {
  return { time, isLegacy: true };
}

function idOf(name: string, key: string): string {
  return `${name.length} ${name}${key}`;
}

/** The estimates of a process. */
export const estimatesOf = onePerLink((link: ToolLink<LimitState>) => new Estimates(link));
