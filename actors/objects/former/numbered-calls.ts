/**
 * The inner calls of a run before the switch, as release 0.4.0 makes them: without a journal, and numbered in the order
 * in which the method makes them. The targets decide what runs again: see memo-rules.ts.
 */
import { once } from 'node:events';
import { pack } from '../../common/packing.js';
import { unwrap } from '../answer.js';
import { Releases } from '../calls/releases.js';
import { isDeparture } from '../calls/shard-client.js';
import type { Kind } from '../definition.js';
import { CallFailed } from '../errors.js';
import { seriesId } from '../origin.js';
import type { InnerCall, InnerCalls, InnerStep, Run } from '../run/run.js';

/** The numbers of the last call that was made, that has ended, and that had each digest. */
interface Series {
  made: number;
  ended: number;
  readonly alike: Map<string, number>;
}

/** The calls of one run. */
export class NumberedCalls implements InnerCalls {
  /** The calls and steps that have had effects, or may have. */
  effective = 0;
  hasSteps = false;
  readonly releases = new Releases();
  readonly #series = new Map<string, Series>();

  /** `beforeCall` may stage what has to be confirmed before a call leaves. */
  constructor(
    private readonly run: Run,
    private readonly beforeCall?: () => Promise<unknown> | undefined,
  ) {}

  async call({ client, key, address, method, call, digest, origin, trace }: InnerCall): Promise<unknown> {
    const { run } = this;
    const { series, number, id } = this.#next(address, method);
    const follows = Math.max(series.ended, series.alike.get(digest) ?? 0);
    const packed = pack(client.env.codec, { ...origin, id, follows });
    series.alike.set(digest, number);
    await Promise.all([this.beforeCall?.(), run.confirmed()]);
    const reply = await client.request({ key, call, origin: packed, trace, isRepeated: !origin.isFirst });
    series.ended = Math.max(series.ended, number);
    if (isDeparture(reply) && run.isOpen) {
      await once(run.signal, 'abort');
      throw run.refusal();
    }
    if (reply instanceof CallFailed) throw reply;
    if (reply.verdict === 'none') this.effective -= 1;
    // after an earlier run the memo must expire instead: that run may still be calling
    if (origin.isFirst) this.releases.add(() => client.release(id));
    return unwrap(client.env.codec, reply.answer, client.kind.errors);
  }

  read(_kind: Kind, _key: string, read: () => Promise<unknown>): Promise<unknown> {
    return read();
  }

  /** Each run repeats the action, with the id that a journal would give it. */
  async step({ name, act }: InnerStep): Promise<unknown> {
    const { id } = this.#next('', name);
    this.hasSteps = true;
    await this.run.confirmed();
    const { answer } = await act(id);
    return unwrap(this.run.runner.kind.env.codec, answer, this.run.runner.kind.errors);
  }

  checkComplete(): void {
    // it knows of no earlier run
  }

  #next(address: string, method: string): { series: Series; number: number; id: string } {
    const id = seriesId(this.run.origin.id, address, method);
    const series = this.#series.get(id) ?? { made: 0, ended: 0, alike: new Map<string, number>() };
    this.#series.set(id, series);
    series.made += 1;
    this.effective += 1;
    return { series, number: series.made, id: `${id}.${series.made}` };
  }
}
