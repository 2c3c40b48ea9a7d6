/** Repeats a call with its idempotency key, or a read, until some gateway answers. */
import { Attempt, backoff, beatsMax, patienceMillis, pause, untilAbort, within } from './attempt.js';
import { Author } from './author.js';
import { GatewayError, isOfHeaders, isPassing, type Problem, problemIn, withClass } from './errors.js';
import { type Chunk, hasType, readEvents, type ServerEvent } from './events.js';
import type { Gateways, Question } from './gateways.js';
import { type Credentials, identityIn } from './identity.js';
import { Inquiries } from './inquiries.js';
import { Lanes, type Ticket } from './lanes.js';
import { rideOn } from './rides.js';
import { Serials } from './serials.js';
import type { CallOptions } from './types.js';

/** A call that has not left is given up when `headers` has failed for so long. */
const headersMillis = 3000;

/** What all tries of a call or a read share. A read has no author. */
interface Call extends Question {
  readonly author?: Author;
  readonly ticket?: Ticket;
  /** True if the program has chosen its key, which an earlier call may have used. */
  readonly isKeyChosen?: boolean;
  readonly onProgress?: ((item: unknown) => void) | undefined;
  /** That of the last progress. */
  cursor?: string | undefined;
}

type Outcome = { readonly value?: unknown; readonly problem?: Problem };

/** The calls and reads of one client. */
export class Calls {
  /** One for each open call. */
  readonly #open = new Set<AbortController>();
  readonly #serials = new Serials();
  readonly #lanes = new Lanes();
  readonly #inquiries: Inquiries;
  /** Learns the latest user after each answer. */
  onUser: (tag: string) => void = () => undefined;

  constructor(private readonly gateways: Gateways) {
    this.#inquiries = new Inquiries(gateways);
  }

  /** Makes a call. `object` names its target among all of this client's. */
  async call(
    object: string,
    path: string,
    body: string,
    options: CallOptions,
    onProgress: Call['onProgress'],
  ): Promise<unknown> {
    const { identity } = this.gateways;
    const chosen = options.idempotencyKey ?? undefined;
    const serial = this.#serials.open();
    const ticket = this.#lanes.enter(object);
    let hasSucceeded = false;
    try {
      const headers = { 'idempotency-key': chosen === undefined ? serial.text : encodeURIComponent(chosen) };
      // if a cookie changes unseen, only the serial tells the servers that two users' requests are one call
      const query = chosen === undefined || identity?.hasHiddenCookie === false ? '' : `&serial=${serial.text}`;
      const author = new Author(identity);
      const result = await this.#repeat(
        { path: path + query, headers, body, author, ticket, isKeyChosen: chosen !== undefined, onProgress },
        options.signal,
      );
      hasSucceeded = true;
      return result;
    } finally {
      this.#serials.close(serial.number);
      ticket.close(hasSucceeded);
    }
  }

  /** Makes a request that may be served any number of times. */
  ask(path: string, body?: string, signal?: AbortSignal): Promise<unknown> {
    return this.#repeat({ path, headers: {}, body }, signal);
  }

  /** Ends the open calls. */
  close(): void {
    this.gateways.isClosed = true;
    for (const each of this.#open) each.abort();
  }

  async #repeat(call: Call, signal: AbortSignal | undefined): Promise<unknown> {
    const { gateways } = this;
    const { timeout = 60_000 } = gateways.options;
    // the wall clock also counts a sleep of the device, after which the gateways may have forgotten the key
    let since = Date.now();
    const left = (): number => since + timeout - Date.now();
    const closing = new AbortController();
    let mayHaveTakenEffect = false;
    let cause: unknown;
    let silences = 0;
    let expiry: Problem | undefined;
    this.#open.add(closing);
    try {
      for (let failures = 0; ; failures++) {
        const turn = call.ticket?.turn(gateways.overdueMillis);
        const isFirst = failures === 0 && !turn;
        const held = turn && this.#hold(call, turn, failures === 0, closing.signal);
        for (let isOver = !held; !isOver;) {
          isOver = await within(held, left() + 1, [signal, closing.signal]);
          // no gateway has to remember a call that none has run, so its time begins anew while its object answers
          if (!mayHaveTakenEffect && !call.isKeyChosen) since = Math.max(since, call.ticket?.movedAt() ?? 0);
          isOver ||= left() <= 0 || signal?.aborted === true || gateways.isClosed;
        }
        signal?.throwIfAborted();
        if (gateways.isClosed)
          throw new GatewayError({ code: 'closed', detail: 'the client is closed', mayHaveTakenEffect });
        if (isOfHeaders(cause) && (left() <= 0 || (!mayHaveTakenEffect && Date.now() > since + headersMillis)))
          throw Object.assign(cause, { mayHaveTakenEffect });
        const detail = `no gateway has served ${call.path} within ${timeout} ms`;
        if (left() <= 0) throw new GatewayError({ code: 'timeout', detail, mayHaveTakenEffect }, { cause });
        const attempt = new Attempt([signal, closing.signal]);
        const used = gateways.current;
        const prolong = (): void => {
          since = Date.now();
          attempt.endIn(timeout);
        };
        const { via, signal: loss } = gateways.riding ?? {};
        const ride = via && call.author && !loss?.aborted ? rideOn(via, attempt.signal) : undefined;
        attempt.endIn(left());
        attempt.allow(() => patienceMillis * (1 + failures));
        let problem: Problem | undefined;
        let own: Credentials | undefined;
        try {
          own = await gateways.credentials(attempt.signal);
          gateways.expect(attempt, silences, call.body);
          const response = await this.#try(
            { ...call, path: call.path + (ride?.query ?? '') },
            own,
            isFirst,
            attempt.signal,
          );
          silences = 0;
          if (gateways.identity) this.onUser(gateways.identity.tag);
          attempt.allow(() => patienceMillis * (1 + failures));
          const outcome = await this.#outcomeIn(response, call, attempt, prolong, ride?.body, loss);
          if (outcome && !outcome.problem) return outcome.value;
          problem = outcome?.problem;
          cause = undefined;
        } catch (error) {
          cause = error;
        } finally {
          if (attempt.isOver) silences += 1;
          if (ride) attempt.end();
          attempt.release();
          loss?.removeEventListener('abort', attempt.end);
          (globalThis as Partial<EventTarget>).removeEventListener?.('pagehide', attempt.end);
        }
        mayHaveTakenEffect ||= call.author !== undefined && own !== undefined && (problem?.mayHaveTakenEffect ?? true);
        // the owner of an expired token may be unknown
        if (problem?.code === 'other-user') problem = expiry ?? problem;
        if (problem) cause = new GatewayError({ ...problem, mayHaveTakenEffect });
        // a token may have expired on the way
        if (problem?.status === 401 && !expiry && typeof gateways.options.headers === 'function') expiry = problem;
        else if (problem && !isPassing(problem)) throw withClass(cause as Error, problem, gateways.options.errors);
        call.ticket?.fail();
        if (mayHaveTakenEffect) call.headers['idempotency-repeated'] = 'true';
        await pause(Math.min(left() + 1, gateways.avoid(used, problem) + backoff(silences ? 0 : failures)), [
          signal,
          closing.signal,
        ]);
      }
    } finally {
      this.#open.delete(closing);
      if (this.#open.size === 0) this.#inquiries.end();
    }
  }

  /** Waits for a call's turn. A call that has not left is bound to its user first, as its first try would be. */
  async #hold({ author }: Call, turn: Promise<void>, isUnbound: boolean, signal: AbortSignal): Promise<void> {
    // the try meets a failure of the headers again
    const own = isUnbound && (await this.gateways.credentials(signal).catch(() => undefined));
    if (own) author?.hold(own, () => this.#inquiries.inquire(own));
    await turn;
  }

  async #try(call: Call, own: Credentials, isFirst: boolean, signal: AbortSignal): Promise<Response> {
    const { gateways } = this;
    const { path, author, cursor } = call;
    if (!author) return gateways.fetch(call, own, signal);
    if (isFirst) {
      const answer = gateways.fetch(call, own, signal);
      author.begin(own, () => this.#inquiries.inquire(own));
      author.learn(identityIn(await answer, own));
      return answer;
    }
    const naming = author.nameFor(own, (old) => this.#inquiries.identify(old, signal));
    const name = (await Promise.race([naming, untilAbort(signal)])) as string;
    signal.throwIfAborted();
    return gateways.fetch({ ...call, path: `${path}&call-by=${name}${cursor ? `&after=${cursor}` : ''}` }, own, signal);
  }

  /** Undefined if a streamed answer has broken off. Progress shows that the call is still open, so it may `prolong`. */
  async #outcomeIn(
    response: Response,
    call: Call,
    attempt: Attempt,
    prolong: () => void,
    ride: ReadableStream<Chunk> | undefined,
    loss: AbortSignal | undefined,
  ): Promise<Outcome | undefined> {
    if (response.status === 204) return {};
    if (response.ok && hasType(response, 'application/json')) return { value: await response.json() };
    if (!hasType(response, 'text/event-stream')) return { problem: await problemIn(response) };
    // a page in the back/forward cache would keep the connection
    (globalThis as Partial<EventTarget>).addEventListener?.('pagehide', attempt.end);
    let outcome: Outcome | undefined;
    let isRiding = false;
    const take = ({ event, id, data }: ServerEvent): void => {
      const said = JSON.parse(data as string) as Outcome & Problem & { beat: number };
      // a ride may wait behind others, and ends when the domain drops its gateway
      if (event === 'hello' && !isRiding) {
        this.gateways.allow(attempt, beatsMax * said.beat);
        ride = undefined;
      }
      if (event === 'result') outcome = said;
      if (event === 'problem') outcome = { problem: said };
      if (event !== 'progress') return;
      call.cursor = id;
      call.onProgress?.(said);
      prolong();
    };
    await readEvents(response.body, attempt, take);
    if (!ride || loss?.aborted) return outcome;
    isRiding = true;
    loss?.addEventListener('abort', attempt.end);
    await readEvents(ride, attempt, take);
    return outcome;
  }
}
