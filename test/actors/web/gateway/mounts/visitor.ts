/** One user's requests over HTTP/1.1 or HTTP/2, each on a connection of its own. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { connect } from 'node:http2';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { type Answer, type Asked, Reading } from '../asking.js';
import { listening } from '../site.js';

/** An answer whose body nothing reads yet. */
interface Begun {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

/** A request whose body is still open. */
interface Opened {
  readonly sent: Writable;
  readonly begun: Promise<Begun>;
}

const ignore = (): void => undefined;

/** Paths lie below the gateway's `url`. */
export class Visitor {
  readonly #connections: { destroy(): void }[] = [];

  constructor(
    private readonly t: ExecutionContext,
    readonly url: string,
    private readonly isHttp2: boolean,
    readonly user: string,
  ) {
    t.teardown(() => this.leave());
  }

  /** Another visitor of the same gateway. */
  as(user: string): Visitor {
    return new Visitor(this.t, this.url, this.isHttp2, user);
  }

  /** Ends all its connections. */
  leave(): void {
    for (const each of this.#connections.splice(0)) each.destroy();
  }

  /** Sends the head of a request. */
  open(path: string, { user = this.user, method = 'POST', headers }: Asked = {}): Opened {
    const all = {
      ...(user !== null && { 'x-user': user }),
      ...(method === 'POST' && { 'content-type': 'application/json' }),
      ...headers,
    };
    const opened = this.isHttp2 ? this.#overHttp2(path, method, all) : this.#overHttp1(path, method, all);
    opened.sent.on('error', ignore);
    opened.begun.catch(ignore);
    return opened;
  }

  /** Sends a whole request, which is a POST if it has a body. */
  begin(path: string, asked: Asked = {}): Promise<Begun> {
    const { body, method = body === undefined ? 'GET' : 'POST' } = asked;
    const { sent, begun } = this.open(path, { ...asked, method });
    sent.end(body);
    return begun;
  }

  async ask(path: string, asked: Asked = {}): Promise<Answer> {
    const { status, headers, body } = await this.begin(path, asked);
    const all = await text(body);
    const isProblem = headers['content-type'] === 'application/problem+json';
    return {
      outcome: isProblem ? `${status} ${(JSON.parse(all) as { code: string }).code}` : String(status),
      headers,
      text: all,
    };
  }

  async outcome(path: string, asked: Asked = {}): Promise<string> {
    return (await this.ask(path, asked)).outcome;
  }

  /** The text of a call's answer. */
  async call(method: string, key: string, ...args: unknown[]): Promise<string> {
    return (await this.ask(`rooms/${encodeURIComponent(method)}?key=${key}`, { body: JSON.stringify(args) })).text;
  }

  /** Reads server-sent events. */
  async read(path: string, asked: Asked = {}): Promise<Reading> {
    const { headers, body } = await this.begin(path, asked);
    if (headers['content-type'] !== 'text/event-stream') throw new Error(`no stream: ${await text(body)}`);
    return new Reading(body as IncomingMessage);
  }

  /** `fetch` speaks no HTTP/2 without TLS, so it then gets a proxy. */
  async urlForFetch(): Promise<string> {
    if (!this.isHttp2) return this.url;
    const proxy = createServer((asked, answer) => {
      const passed = Object.entries(asked.headers).filter(([name]) => name !== 'host' && name !== 'connection');
      const { sent, begun } = this.open(asked.url!.slice(1), {
        method: asked.method!,
        headers: Object.fromEntries(passed) as Record<string, string>,
      });
      asked.pipe(sent);
      answer.on('close', () => sent.destroy());
      begun.then(
        ({ status, headers, body }) => {
          for (const [name, value] of Object.entries(headers)) if (name !== ':status') answer.setHeader(name, value!);
          return body.pipe(answer.writeHead(status));
        },
        () => answer.destroy(),
      );
    });
    return listening(this.t, proxy);
  }

  #overHttp1(path: string, method: string, headers: Record<string, string>): Opened {
    const sent = request(`${this.url}/${path}`, { agent: false, method, headers });
    this.#connections.push(sent);
    const begun = (once(sent, 'response') as Promise<[IncomingMessage]>).then(([body]) => ({
      status: body.statusCode ?? 0,
      headers: body.headers,
      body: body.on('error', ignore),
    }));
    return { sent, begun };
  }

  #overHttp2(path: string, method: string, given: Record<string, string>): Opened {
    const { origin, pathname } = new URL(this.url);
    const session = connect(origin).on('error', ignore);
    this.#connections.push(session);
    const sent = session.request({ ':method': method, ':path': `${pathname}/${path}`, ...given });
    const begun = (once(sent, 'response') as Promise<[IncomingHttpHeaders]>).then(([headers]) => ({
      status: Number(headers[':status']),
      headers,
      body: sent,
    }));
    return { sent, begun };
  }
}
