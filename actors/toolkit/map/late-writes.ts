/** Writes that are sent some time after their call, or in several steps. They go on while their map closes. */
import type { WaitOptions } from '../base/types.js';
import { limited, type Settler } from '../base/waiting.js';
import type { ToolCall } from '../link/calls.js';
import type { Handle } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import type { MapState, MapOp, Pairs } from './state.js';

/** Entries that are written in one step. */
export interface WritePart {
  readonly pairs: Pairs;
  readonly isLast: boolean;
}

/** One call of a user. Its signal and its timeout count from the call on. */
export class LateWrite<T> {
  readonly settler: Settler<T>;
  #call: ToolCall | undefined;
  #steps = 0;
  #isOver = false;
  /** Called when the caller has given up. */
  onOver: (() => void) | undefined;

  constructor(
    readonly map: Handle<MapState>,
    options: WaitOptions,
    caller: Settler<T>,
    private readonly mode: ToolCall['mode'],
  ) {
    this.settler = limited(map, options, caller, () => {
      this.#isOver = true;
      this.onOver?.();
      return (this.#call !== undefined && !map.link.calls.queued.remove(this.#call)) || this.#steps > 1;
    });
  }

  /** Sends the next step, unless the caller has given up. */
  send<Result>(op: MapOp | null, settler: Settler<Result>): void {
    if (this.#isOver) return this.onOver?.();
    try {
      this.map.link.admit(this.mode);
      this.#call = this.map.link.enqueue(op, this.mode);
      this.#call.settler = settler;
      this.#steps += 1;
    } catch (error) {
      settler.reject(error);
    }
  }
}

/** Sends each part when the one before is written. Returns a promise of the end if there are several. */
export function sendParts(
  write: LateWrite<void>,
  first: WritePart,
  rest: Iterator<WritePart, undefined>,
  ttl: number,
): Promise<void> | undefined {
  const ended = new Promise<void>((resolve) => (write.onOver = resolve));
  const reject = (error: unknown) => {
    write.settler.reject(error);
    write.onOver?.();
  };
  const send = ({ pairs, isLast }: WritePart) => {
    const resolve = (full: Full | undefined) => {
      try {
        write.map.unlessFull(full);
        if (isLast) write.settler.resolve();
        else send(rest.next().value as WritePart);
      } catch (error) {
        reject(error);
      }
    };
    write.send(['many', pairs, ttl], { resolve, reject });
    if (isLast) write.onOver?.();
  };
  send(first);
  return first.isLast ? undefined : ended;
}
