/** Admits the paths of streams, and begins their subscriptions. */
import { sleep } from '../../../groups/host/runtime/sleep.js';
import { stackOf, thrownOf } from '../../../storage/codec/thrown.js';
import type { Share } from '../budget.js';
import type { Entry } from '../peers/board.js';
import { peersOf } from '../peers/peers.js';
import { admitQuery } from '../queries/admission.js';
import { Windows } from '../queries/windows.js';
import { EventSubscription } from './events.js';
import { Feed, type Topic } from './feeds.js';
import { Bases } from './frames.js';
import type { StreamsServices } from './services.js';
import { LivePage } from './live-page.js';
import { argumentsIn, type Path, type Target, targetOf } from './paths.js';
import { entryOf, listOf, topicOf } from './presence.js';
import { rangeOf } from './ranges.js';
import { pauseAfter, retryMillis } from './retries.js';
import type { Stream } from './stream.js';
import { ViewSubscription } from './views.js';

/** What a subscription counts towards `limits.bytesMax`. */
export const subscriptionBytes = 1024;
/** An entry of a presence outlasts its stream by so many milliseconds, in which its page begins the next. */
export const lingerMillis = { usual: 1500, renewed: 5000 };

/** That of one gateway. */
export class Subscriber {
  readonly #feeds = new Map<string, Feed>();
  readonly #windows: Windows;
  readonly #bases: Bases;

  /** `share` is for what all subscriptions have in common. */
  constructor(
    private readonly services: StreamsServices,
    share: Share,
  ) {
    this.#windows = new Windows(services.env.codec);
    this.#bases = new Bases(share);
    // joining the other gateways takes a view change, for which no page should wait
    if ([...services.exposures.values()].some(({ rules }) => rules.presence))
      void peersOf(services.env).board.entries('');
  }

  /**
   * Resolves when the subscription has begun, is refused, or has no stream any more. A failed look-up and a lack of room
   * say nothing about the user's right, so it tries again. `self` is the id of the page.
   */
  async subscribe(stream: Stream, path: Path, self: string): Promise<void> {
    const { share, user, isV2, known, endAt, problemOf } = stream.terms;
    // the paths of a plain stream were counted with its request
    let isCounted = !isV2;
    for (let tries = 1; !stream.isOver; tries++) {
      const millis = pauseAfter(tries);
      try {
        const target = targetOf(this.services, path);
        if (!isCounted) share.take('subscriptions', 1);
        isCounted = true;
        if (path.rule === 'queries') return await this.#beginPage(stream, path, tries > 1);
        await target.exposure.admit(user, path.key);
        const entry = path.rule === 'presence' && (await entryOf(target, user, self, this.services.limits.depthMax));
        const topic = path.rule === 'collections' ? await rangeOf(target, this.services.limits.depthMax) : target;
        if (entry && !stream.isOver) await this.#enter(stream, target, entry);
        if (!stream.isOver) this.#begin(stream, target, topic, tries > 1);
        return;
      } catch (error) {
        const problem = problemOf(error);
        const mayPass = problem.code === 'failed' || problem.code === 'too-many';
        // the reader of a plain stream may ignore `delayed`, so it waits only briefly, and only if it has had values
        const mayWait = isV2 || (known && millis < retryMillis.last && performance.now() + millis < endAt);
        if (!mayPass || !mayWait) return stream.fail(path.path, problem);
        stream.tell('delayed', { watch: path.path, tries, ...problem.toJSON() });
      }
      await sleep(this.services.env, millis);
    }
  }

  /** Shows a page to the others. It may come from a gateway that has shown it newer entries than this one has. */
  async #enter(stream: Stream, target: Target, entry: Entry): Promise<void> {
    const { board } = peersOf(this.services.env);
    const release = board.hold(topicOf(target), entry);
    stream.add({ stop: () => release(stream.isRenewed ? lingerMillis.renewed : lingerMillis.usual) });
    await board.catchUp();
  }

  #begin(stream: Stream, target: Target, topic: Topic, wasDelayed: boolean): void {
    const { path, rule } = target;
    if (rule === 'events') return stream.add(new EventSubscription(stream, target, target.argument));
    const feed =
      this.#feeds.get(path) ??
      this.#feedOf(target, rule === 'presence' ? listOf(peersOf(this.services.env).board, topicOf(target)) : topic);
    stream.add(new ViewSubscription(stream, feed, this.#bases, wasDelayed));
  }

  async #beginPage(stream: Stream, path: Path, wasDelayed: boolean): Promise<void> {
    const { services } = this;
    const args = argumentsIn(path, services.limits.depthMax);
    const query = await admitQuery(services, { ...path, user: stream.terms.user, args });
    const pages = new LivePage(services.env, this.#windows, query, path.path, stream.terms.share);
    if (!stream.isOver) stream.add(new ViewSubscription(stream, pages, this.#bases, wasDelayed));
  }

  #feedOf({ path, name, key, exposure }: Target, topic: Topic): Feed {
    const onFailure = (error: unknown, failures: number): void => {
      const what = `the watchers of ${exposure.titleOf(key) ?? name} wait, since try ${failures} to read it has failed`;
      this.services.env.warn(`gateway feed ${name}`, `${what}: ${stackOf(thrownOf(error))}`);
    };
    const feed = new Feed(topic, path, { onEmpty: () => this.#feeds.delete(path), onFailure });
    this.#feeds.set(path, feed);
    return feed;
  }
}
