/** The inner calls and steps of an ordinary method in `testObject`. Nothing interrupts or retries it, so it has no journal. */
import { unwrap } from '../objects/model/answer.js';
import type { ObjectType } from '../objects/model/definition.js';
import { CallFailed } from '../objects/model/errors.js';
import { packOrigin, seriesId } from '../objects/model/origin.js';
import type { InnerCall, InnerCalls, InnerStep } from '../objects/run/inner-calls.js';
import type { Run } from '../objects/run/run.js';

/** The calls of one run. */
export class DirectCalls implements InnerCalls {
  /** How many calls or steps each series has had. */
  readonly #counts = new Map<string, number>();

  constructor(private readonly run: Run) {}

  /** Only a call to an object of a real domain comes here. */
  async call({ client, key, address, method, call, origin, trace }: InnerCall): Promise<unknown> {
    const { codec } = client.env;
    const packed = packOrigin(codec, { ...origin, id: this.#nextId(address, method) });
    const reply = await client.request({ key, call, origin: packed, trace });
    if (reply instanceof CallFailed) throw reply;
    return unwrap(codec, reply.answer, client.type.errors);
  }

  read(_kind: ObjectType, _key: string, read: () => Promise<unknown>): Promise<unknown> {
    return read();
  }

  async step({ name, act }: InnerStep): Promise<unknown> {
    const id = this.#nextId('', name);
    const { env, errors } = this.run.runner.type;
    // as in a domain, the action begins after the method's present turn
    await this.run.confirmed();
    return unwrap(env.codec, (await act(id)).answer, errors);
  }

  beforeReturn(): void {
    // there is no earlier run
  }

  /** The id that a journal would give. */
  #nextId(address: string, method: string): string {
    const series = seriesId(this.run.origin.id, address, method);
    const count = (this.#counts.get(series) ?? 0) + 1;
    this.#counts.set(series, count);
    return `${series}.${count}`;
  }
}
