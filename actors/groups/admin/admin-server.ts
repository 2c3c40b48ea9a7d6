/**
 * The server end of the admin RPC (`lib/inspection/admin-rpc.ts`): a node's sessions with operators.
 *
 * Invariant: a request is executed only if it has the next number of its session, and decrypts under the session's key.
 */
import { type Incarnation, nodeId } from '../../../lib/ids.js';
import { observersMax } from '../../../lib/limits.js';
import { setRecent } from '../../../lib/lists.js';
import type { Said } from '../../../lib/inspection/admin-rpc.js';
import { reasonOf } from '../../../lib/membership/authorizing.js';
import type { ObserverIdentity } from '../../../lib/state/options.js';
import { drawShare } from '../../../transport/encryption/key-agreement.js';
import type { Runtime } from '../host/runtime/runtime.js';
import { PartialMessage, partOf, encryptMessage, sessionKey, decryptMessage } from './encryption.js';

/** The interval of the sweep, in milliseconds. A session that was idle for a whole interval is forgotten. */
const idleMillis = 60_000;
const none = new Uint8Array(0);

/** What an admin server needs of its node. */
export interface AdminServerServices {
  readonly runtime: Pick<Runtime, 'after'>;
  readonly requestBytesMax: number;
  /** The reason to open no session for an operator, or null. */
  objection(operator: ObserverIdentity): string | null;
  /** Carries out a request. Never rejects. */
  serve(operator: ObserverIdentity, request: Uint8Array): Promise<Uint8Array>;
}

/** The sender of a message, and the function that replies to it. */
export interface RpcSender {
  readonly source: Incarnation;
  readonly address: string;
  readonly session: number;
  readonly send: (said: Said) => void;
}

interface ServedSession {
  readonly operator: ObserverIdentity;
  readonly share: Uint8Array;
  readonly key: Uint8Array;
  isIdle: boolean;
  /** The latest request. `isWhole`: it is being served, or has its answer. */
  call: { readonly number: number; readonly request: PartialMessage; isWhole: boolean; answer: Uint8Array | undefined };
}

/** The sessions of one node. */
export class AdminServer {
  /** The least recently used comes first. */
  readonly #sessions = new Map<string, ServedSession>();
  #isSweeping = false;

  constructor(private readonly services: AdminServerServices) {}

  /** Takes in a message of an operator. */
  take(sender: RpcSender, said: Said<'hello' | 'call' | 'bye'>): void {
    const id = `${sender.source} ${sender.session}`;
    const session = this.#sessions.get(id) ?? (said.kind === 'hello' ? this.#open(sender, said) : undefined);
    this.#sessions.delete(id);
    if (session === undefined) return said.kind === 'call' ? sender.send({ kind: 'gone' }) : undefined;
    if (said.kind === 'bye') return;
    session.isIdle = false;
    setRecent(this.#sessions, id, session, observersMax);
    this.#sweepLater();
    if (said.kind === 'hello') sender.send({ kind: 'welcome', share: session.share });
    else this.#call(id, session, sender, said);
  }

  #open({ source, address, send }: RpcSender, { name, metadata, share }: Said<'hello'>): ServedSession | undefined {
    const operator = { id: nodeId(name, source), name, address, metadata };
    const why = this.services.objection(operator);
    if (why !== null) return void send({ kind: 'refused', why: reasonOf(why) });
    const own = drawShare();
    const key = sessionKey(own, share);
    return key ? { operator, share: own.bytes, key, isIdle: false, call: callOf(0) } : undefined;
  }

  #call(id: string, session: ServedSession, { send }: RpcSender, said: Said<'call'>): void {
    const most = this.services.requestBytesMax;
    if (said.length > most)
      return send({ kind: 'refused', why: `the request has ${said.length} bytes, and the node takes ${most}` });
    if (said.number === session.call.number + 1 && session.call.answer) session.call = callOf(said.number);
    const { call, key, operator } = session;
    const { number, request } = call;
    if (said.number !== number) return;
    const reply = (at: number): void =>
      send({ kind: 'reply', number, has: request.has, ...partOf(call.answer ?? none, at) });
    const encrypted = call.isWhole ? undefined : request.take(said);
    if (encrypted === undefined) return reply(said.has);
    const bytes = decryptMessage(key, 'request', number, encrypted);
    if (bytes === null) {
      this.#sessions.delete(id);
      return send({ kind: 'gone' });
    }
    call.isWhole = true;
    void this.services.serve(operator, bytes).then((answer) => {
      call.answer = encryptMessage(key, 'answer', number, answer);
      reply(0);
    });
  }

  #sweepLater(): void {
    if (this.#isSweeping || this.#sessions.size === 0) return;
    this.#isSweeping = true;
    const sweep = (): void => {
      this.#isSweeping = false;
      for (const [id, session] of this.#sessions) {
        if (session.isIdle) this.#sessions.delete(id);
        session.isIdle = true;
      }
      this.#sweepLater();
    };
    this.services.runtime.after(idleMillis, sweep, 'background');
  }
}

function callOf(number: number): ServedSession['call'] {
  return { number, request: new PartialMessage(), isWhole: false, answer: undefined };
}
