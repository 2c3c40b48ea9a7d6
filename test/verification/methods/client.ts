/** The callers of one case, in each manner. */
import { callAs, type Caller, CallFailed } from '../../../actors/objects/index.js';
import type { Case, Reply } from './case.js';
import { textOf } from './execution.js';
import type { World } from './world.js';

const user = { id: 'ann' };
const keyed = { user, idempotencyKey: 'once' };
const triesMax = 5;

/** A client. */
export class Client {
  #first: Promise<unknown> | undefined;

  constructor(
    private readonly world: World,
    readonly it: Case,
  ) {}

  /** Makes the first call. */
  begin(): void {
    const { world, it } = this;
    const { manner } = it.subject;
    if (manner === 'sent') {
      world.tell('witness', it, 'has the order send to itself');
      void world.orderAt('witness', it).post();
    } else if (manner === 'retried') {
      void this.#retry();
    } else {
      this.#first = this.#call(
        world.isAlive('caller') ? 'caller' : 'witness',
        manner === 'repeated' ? keyed : { user },
      );
    }
  }

  /** Does what the manner asks for at the time of the fault. */
  async interfere(): Promise<void> {
    const { world, it } = this;
    if (it.subject.manner === 'repeated') {
      const repeat = () => this.#call('witness', { ...keyed, isRepetition: true });
      await Promise.all([this.#first, repeat()]);
      await repeat();
    } else if (it.subject.manner === 'followed' && it.hasEffect) {
      const commits = await world.orderAt('witness', it).commits().catch(textOf);
      world.tell('witness', it, `another call finds ${commits} commits`);
      it.wasOvertaken = commits === 0;
    }
  }

  async #retry(): Promise<void> {
    for (let tries = 0; tries < triesMax; tries++) {
      const { isError, text } = await this.#call('witness', keyed);
      if (!isError || text === 'conflict') return;
    }
  }

  async #call(node: string, caller: Caller): Promise<Reply> {
    const { world, it } = this;
    world.tell(node, it, caller.isRepetition ? 'repeats the call' : 'calls the order');
    it.open += 1;
    const answer = await callAs(world.orderAt(node, it), caller)
      .run()
      .then((text) => ({ isError: false, text }), failureOf);
    const reply: Reply = {
      ...answer,
      followsEffect: answer.text === 'conflict' ? it.hasEffect : it.endsAfterEffect.has(answer.text),
    };
    it.open -= 1;
    if (world.tell(node, it, `is told ${JSON.stringify(answer)}`)) it.replies.push(reply);
    else it.hasLostCaller = true;
    return reply;
  }
}

function failureOf(error: unknown): Omit<Reply, 'followsEffect'> {
  if (!(error instanceof CallFailed)) return { isError: true, text: textOf(error) };
  const { code, message, tookEffect } = error;
  return { isError: true, text: code, message, tookEffect };
}
