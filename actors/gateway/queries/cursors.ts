/**
 * Seals the cursors of indexes, which hold fields that `watch` may hide. A client can neither read one nor make one up.
 * The text's HMAC is also the counter for AES, so an unchanged page stays equal at every gateway.
 */
import { createCipheriv, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { type Environment, environment, type GroupRef, read, spawnReplicated } from '../../index.js';
import { inEmptyContext } from '../../common/async-context.js';

const group = 'gateways+cursors';
const keyBytes = 32;
const tagBytes = 16;
/** A text is padded to a multiple of this, since its length tells that of its keys. */
const paddedLength = 256;

/** Only the same `secret` and `owner` open the result. The cursor is ASCII. */
export function sealed(secret: Buffer, owner: string, cursor: string): string {
  const text = Buffer.from(cursor.padEnd(Math.ceil(cursor.length / paddedLength) * paddedLength));
  const tag = tagOf(secret, owner, text);
  return Buffer.concat([tag, masked(secret, tag, text)]).toString('base64url');
}

/** Takes any text. Undefined unless {@link sealed} has made it. */
export function opened(secret: Buffer, owner: string, given: string): string | undefined {
  const bytes = Buffer.from(given, 'base64url');
  if (bytes.length < tagBytes) return undefined;
  const tag = bytes.subarray(0, tagBytes);
  const text = masked(secret, tag, bytes.subarray(tagBytes));
  return timingSafeEqual(tag, tagOf(secret, owner, text)) ? text.toString().trimEnd() : undefined;
}

function tagOf(secret: Buffer, owner: string, text: Buffer): Buffer {
  const hmac = createHmac('sha256', secret.subarray(0, keyBytes));
  return hmac.update(JSON.stringify(owner)).update(text).digest().subarray(0, tagBytes);
}

function masked(secret: Buffer, tag: Buffer, bytes: Buffer): Buffer {
  return createCipheriv('aes-256-ctr', secret.subarray(keyBytes), tag).update(bytes);
}

/** A node can have only one member of a group. */
const bySystem = new WeakMap<object, Secret>();

/** What the gateways of a domain seal with. The first makes it up, and a group keeps it in memory. */
export class Secret {
  #last = randomBytes(2 * keyBytes).toString('hex');
  readonly #member: Promise<GroupRef<never, string>>;

  private constructor(private readonly env: Environment) {
    // the secret is no data of the user's, so the last node reports no loss
    const props = { initialState: this.#last, isEmpty: () => true };
    this.#member = inEmptyContext(async () => spawnReplicated(env.system, (state: string) => state, group, props));
    void this.read();
  }

  /** Returns the same for all actors of a system. */
  static of({ system }: Environment): Secret {
    const secret = bySystem.get(system) ?? new Secret(environment(system));
    bySystem.set(system, secret);
    return secret;
  }

  /** Outside of the group, a node goes on with the last that it knows. */
  async read(): Promise<Buffer> {
    const { env } = this;
    try {
      this.#last = await read(await this.#member, (state) => state);
    } catch (error) {
      if (!env.isStopped() && !env.isLeaving())
        env.warn(group, `other gateways may refuse the cursors of this one: ${String(error)}`);
    }
    return Buffer.from(this.#last, 'hex');
  }
}
