/**
 * Holds up the sends of `ctx.send` while a tool is full. A send waits at its source until a replica has accepted it;
 * after that the state machine takes it, full or not.
 *
 * A replica accepts many sends before it has applied the first. So the gate also counts those that it has let in since
 * it last caught up with the group. It does not see those of other replicas, by which a tool may exceed its limits.
 */
import { GroupFull } from '../../groups/api/index.js';
import type { ToolLink } from './link.js';
import type { SentMessage } from './machine.js';
import { weightOf } from './sessions.js';

/** The admission of sends at one replica. */
export class SendGate {
  /** The sends that the state here may still lack, and their weight. */
  #count = 0;
  #weight = 0;
  /** The session whose first calls the group has applied. They bring this process's limits and defaults. */
  #session: string | undefined;
  #isCatchingUp = false;

  constructor(private readonly link: ToolLink) {}

  /** Lets a send in, or throws {@link GroupFull}, which makes its source try again. */
  admit(sent: SentMessage): true {
    const { machine, session, group } = this.link;
    if (machine && !machine.hasRoom) return true;
    const weight = weightOf(sent);
    const isKnown = session !== undefined && session === this.#session;
    if (isKnown && machine?.hasRoom?.(this.#count + 1, this.#weight + weight)) {
      this.#count += 1;
      this.#weight += weight;
      return true;
    }
    if (!isKnown || this.#count > 0) void this.#catchUp();
    throw new GroupFull(group, this.#count, this.#weight);
  }

  /** Sends an empty call, which follows the sends that are let in so far. */
  async #catchUp(): Promise<void> {
    const { link } = this;
    if (this.#isCatchingUp || !link.isCurrent) return;
    const [session, count, weight] = [link.session, this.#count, this.#weight];
    this.#isCatchingUp = true;
    await link.drained();
    this.#isCatchingUp = false;
    if (!link.isCurrent || link.session !== session) return;
    this.#session = session;
    this.#count -= count;
    this.#weight -= weight;
  }
}
