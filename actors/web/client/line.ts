/** Reads one stream after the other: over a connection of its own, or in a browser with many tabs as a ride. */
import { Attempt, beatsMax } from './attempt.js';
import { type Problem, problemIn } from './errors.js';
import { hasType, readEvents, type ServerEvent } from './events.js';
import type { Gateways, Question } from './gateways.js';
import { isBrowser } from './identity.js';
import { carrierOf, rideOn } from './rides.js';
import { Tabs } from './tabs.js';

/** What a gateway says first. */
export interface Hello {
  readonly server?: string;
  readonly beat: number;
  readonly address?: string;
  readonly self: string;
}

/** Who wants the stream. */
export interface Reader {
  /** Adds the subscriptions to this, and sends it. */
  request(question: Pick<Question, 'path'>): Promise<Response>;
  greet(hello: Hello): void;
  take(event: ServerEvent): void;
}

/** After `renew`, the next stream may begin at once. Undefined is a break. */
export type End = Problem | 'renew' | undefined;

/** The way of a client's streams. */
export class Line {
  #tabs: Tabs | undefined;
  /** True while the page is frozen, or lies in the back/forward cache. It would keep its connection there. */
  isAsleep = false;

  /** `post` makes a request that is repeated until a gateway answers. `onSleep` learns each change of `isAsleep`. */
  constructor(
    private readonly gateways: Gateways,
    private readonly post: (path: string, signal: AbortSignal) => Promise<unknown>,
    private readonly onSleep: () => void,
  ) {}

  /** Reads one stream to its end. */
  async read(attempt: Attempt, reader: Reader): Promise<End> {
    const { signal } = attempt;
    const tabs = this.#open();
    // a long wait for a carrier is a break, and the status must say so
    if (tabs) this.gateways.allow(attempt, tabs.leaseMillis);
    const via = await tabs?.choose(signal);
    signal.throwIfAborted();
    const ride = via && rideOn(via, signal);
    this.gateways.riding = { via, signal };
    let end: End;
    let hello: Hello | undefined;
    // the rides end with this stream, so no such request need outlast it and keep a connection
    const endRide = (id: string, until = signal): Promise<unknown> =>
      this.post(`watch?via=${hello?.address as string}&end=${id}`, until);
    const carry = tabs && carrierOf(signal, (id) => void endRide(id).catch(attempt.end));
    let pong: Attempt | undefined;
    /** Ends a ride that does not exist. Any such request shows the gateway that the browser still has a network. */
    const answerPing = (): void => {
      pong?.end();
      pong = new Attempt([signal]);
      endRide('none', pong.signal).catch(() => undefined);
    };
    const take = (event: ServerEvent): void => {
      if (hello) {
        // it reads on to the end, since an abort makes Node.js open a connection that it may never use
        if (event.event === 'renew') end = 'renew';
        else if (event.event === 'ride') carry?.(event.id as string, JSON.parse(event.data as string));
        else if (event.event === 'ping') answerPing();
        else reader.take(event);
        return;
      }
      if (event.event !== 'hello') return attempt.end();
      hello = JSON.parse(event.data as string) as Hello;
      const silence = beatsMax * hello.beat;
      this.gateways.allow(attempt, silence);
      if (tabs) tabs.leaseMillis = silence;
      if (hello.address) tabs?.announce(hello.address);
      else tabs?.leave();
      reader.greet(hello);
    };
    if (tabs)
      tabs.onLoss = () => {
        end = 'renew';
        attempt.end();
      };
    try {
      const role = ride ? ride.query : tabs ? '&carry=1' : '';
      const response = await reader.request({ path: `watch?v=2&page=${this.gateways.id}${role}` });
      const isStream = hasType(response, 'text/event-stream');
      if (tabs && ride && response.status === 204) {
        tabs.rider = attempt;
        await readEvents(ride.body, attempt, take, tabs);
      } else if (!isStream) return await problemIn(response);
      else await readEvents(response.body, attempt, take, tabs);
    } catch (error) {
      if (!end) throw error;
    }
    return end;
  }

  /** After a failure or a refusal, another tab may do better. */
  yield(hasFailed: boolean): void {
    if (hasFailed) this.gateways.suspect();
    this.#tabs?.avoid(hasFailed);
  }

  /** Call it when nothing is watched any more. */
  close(): void {
    this.#closeTabs();
    this.#listen(false);
    this.gateways.riding = undefined;
    this.isAsleep = false;
  }

  #open(): Tabs | undefined {
    if (!isBrowser()) return undefined;
    this.#listen(true);
    try {
      this.#tabs ??= new Tabs([...this.gateways.urls].sort()[0] as string, () => this.gateways.suspect());
    } catch {
      // a page that has no BroadcastChannel, or may not use it, keeps a stream of its own
    }
    return this.#tabs;
  }

  #closeTabs(): void {
    this.#tabs?.close();
    this.#tabs = undefined;
  }

  #listen(isOn: boolean): void {
    // the last two are the document's, and reach the window only on their way down
    for (const type of ['pagehide', 'pageshow', 'freeze', 'resume'])
      (globalThis as Partial<EventTarget>)[isOn ? 'addEventListener' : 'removeEventListener']?.(
        type,
        this.#noteSleep,
        true,
      );
  }

  readonly #noteSleep = ({ type }: Event): void => {
    if (this.isAsleep === (type === 'pagehide' || type === 'freeze')) return;
    this.isAsleep = !this.isAsleep;
    // a message would drive the page out of the cache
    this.#closeTabs();
    this.onSleep();
  };
}
