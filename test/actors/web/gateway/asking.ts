/** Plain HTTP for the tests of gateways. Unlike `fetch`, it sends any header, and can stop reading or writing. */
import { once } from 'node:events';
import { type IncomingHttpHeaders, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { eventReader, type ServerEvent } from '../../../../actors/web/client/events.js';
import { eventually } from '../../../harness/waiting.js';

/** A request. It is ann's unless `user` says otherwise, and a POST if it has a body. */
export interface Asked {
  readonly user?: string | null;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

/** A whole answer. `outcome` is its status, and the code of its problem. */
export interface Answer {
  readonly outcome: string;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Resolves when the headers of the answer have come. Nothing reads its body yet. */
export async function begin(
  url: string,
  { user = 'ann', method, headers, body }: Asked = {},
): Promise<IncomingMessage> {
  const sent = request(url, {
    agent: false,
    method: method ?? (body === undefined ? 'GET' : 'POST'),
    headers: {
      ...(user !== null && { 'x-user': user }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
  });
  // with a text, Node.js would write the headers in its encoding
  sent.on('error', () => undefined).end(body === undefined ? undefined : Buffer.from(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return response.on('error', () => undefined);
}

/** Makes a request on a connection of its own. */
export async function ask(url: string, asked: Asked = {}): Promise<Answer> {
  const response = await begin(url, asked);
  const { statusCode = 0, headers } = response;
  const body = await text(response);
  const isProblem = headers['content-type'] === 'application/problem+json';
  const outcome = isProblem ? `${statusCode} ${(JSON.parse(body) as { code: string }).code}` : String(statusCode);
  return { outcome, headers, text: body };
}

/** The outcome of a request. */
export async function outcomeOf(url: string, asked: Asked = {}): Promise<string> {
  return (await ask(url, asked)).outcome;
}

/** The `authenticate` of these tests. */
export function userOf({ headers }: Pick<IncomingMessage, 'headers'>): { id: string } | undefined {
  return headers['x-user'] ? { id: String(headers['x-user']) } : undefined;
}

/** A stream that is being read. */
export class Reading {
  readonly events: ServerEvent[] = [];

  constructor(readonly response: IncomingMessage) {
    const read = eventReader();
    response.on('data', (bytes: Uint8Array) => this.events.push(...read(bytes)));
  }

  /** The values so far, of all paths. */
  get values(): unknown[] {
    return this.#dataOf(undefined).map(({ value }) => value);
  }

  /** The path and the code of each problem so far. */
  get problems(): string[] {
    return this.#dataOf('problem').map(({ watch, code = '' }) => `${watch} ${code}`);
  }

  /** Resolves with the values when there are so many. */
  async untilValues(count: number): Promise<unknown[]> {
    await eventually(() => this.values.length >= count, `${count} values`);
    return this.values;
  }

  /** Resolves when the connection has ended. */
  untilEnd(): Promise<void> {
    return eventually(() => this.response.destroyed, 'the end of the stream');
  }

  #dataOf(kind: string | undefined): { watch: string; value?: unknown; code?: string }[] {
    return this.events
      .filter(({ event }) => event === kind)
      .map(({ data = '' }) => JSON.parse(data) as { watch: string });
  }
}

/** Opens a stream of some paths below a gateway's URL, and reads it. */
export async function watching(url: string, paths: readonly string[], asked: Asked = {}): Promise<Reading> {
  const response = await begin(`${url}/watch`, { ...asked, body: JSON.stringify(paths) });
  if (response.statusCode !== 200) throw new Error(`no stream: ${await text(response)}`);
  return new Reading(response);
}

/** The head of a request by ann. `target` is its verb and path. */
export function headOf(target: string, ...headers: readonly string[]): string {
  const lines = [`${target} HTTP/1.1`, 'host: here', 'x-user: ann', 'content-type: application/json', ...headers];
  return `${lines.join('\r\n')}\r\n\r\n`;
}

/** Writes a text to a server, and leaves the connection open. `heard` resolves with all that has come when it closes. */
export function written(t: ExecutionContext, url: string, sent: string): { socket: Socket; heard: Promise<string> } {
  const { port, hostname } = new URL(url);
  const socket = connect(Number(port), hostname).on('error', () => undefined);
  t.teardown(() => void socket.destroy());
  let all = '';
  socket.on('data', (bytes) => (all += String(bytes))).write(sent);
  return { socket, heard: new Promise((resolve) => socket.once('close', () => resolve(all))) };
}

/** The server's side of each request from now on. */
export function responsesAt(server: Server): ServerResponse[] {
  const responses: ServerResponse[] = [];
  server.on('request', (_, response) => responses.push(response));
  return responses;
}
