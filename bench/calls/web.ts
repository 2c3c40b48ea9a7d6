/** The Express app that all sides run, and its client. */
import { once } from 'node:events';
import { type AddressInfo, connect } from 'node:net';
import { MeasurementFailed } from '../crew.js';
import { loopback } from '../sockets.js';
import { sum } from '../statistics.js';
import type { Route } from './rows.js';
import type { Stores } from './sides.js';

const dayMillis = 86_400_000;
/** The number of users, each with a session. */
const users = 96;
const answerMillisMax = 30_000;

/** Starts the app. Resolves with its port. An answer has the session's user, the limiter's count and a semicolon. */
export async function listen({ sessions, counts }: Stores): Promise<number> {
  const { default: express } = await import('express');
  const { default: session } = await import('express-session');
  const { rateLimit } = await import('express-rate-limit');
  const cookie = { maxAge: dayMillis };
  const server = express()
    .use('/limited', rateLimit({ limit: 1e9, windowMs: dayMillis, ...(counts && { store: counts }) }))
    .use(session({ store: sessions, secret: 'bench', resave: false, saveUninitialized: false, cookie }))
    .get('/:route{/:user}', (request, response) => {
      const data = request.session as { user?: string };
      if (request.params.user !== undefined) data.user = request.params.user;
      response.send(`${data.user ?? 'nobody'} ${(request as { rateLimit?: { used: number } }).rateLimit?.used ?? 0};`);
    })
    .listen(0, loopback);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** A connection that stays open. `get` resolves with the whole response. */
async function openConnection(
  port: number,
): Promise<{ get(path: string, cookie: string): Promise<string>; close(): void }> {
  const socket = connect({ port, host: loopback, noDelay: true, timeout: answerMillisMax }).setEncoding('latin1');
  let text = '';
  let waiting: { resolve(text: string): void; reject(error: Error): void } | undefined;
  const fail = (why: string): void => waiting?.reject(new MeasurementFailed(`a request failed: ${why}`));
  socket.on('error', ({ message }) => fail(message)).on('timeout', () => fail('no answer'));
  socket.on('end', () => fail('the app has closed the connection'));
  socket.on('data', (data: string) => {
    text += data;
    if (!text.startsWith('HTTP/1.1 200')) fail(text);
    else if (text.endsWith(';')) waiting?.resolve(text);
  });
  await once(socket, 'connect');
  return {
    get: (path, cookie) =>
      new Promise((resolve, reject) => {
        [text, waiting] = ['', { resolve, reject }];
        socket.write(`GET /${path} HTTP/1.1\r\nHost: bench\r\nCookie: ${cookie}\r\n\r\n`);
      }),
    close: () => socket.destroy(),
  };
}

/** Sends requests for some time. Resolves with the microseconds of each, and the milliseconds of all. */
export type Client = (
  route: Route,
  connections: number,
  millis: number,
) => Promise<{ micros: number[]; millis: number }>;

/**
 * Logs the users in: if the stores are shared, at another process than gets their requests. Each connection's requests
 * go to the processes in turn, as behind a load balancer. The client checks each session, and that the limiter has
 * counted every request once.
 */
export async function openClient(ports: readonly number[], isShared: boolean): Promise<Client> {
  const openLane = () => Promise.all(ports.map(openConnection));
  const at = <T>(items: readonly T[], i: number): T => items[i % items.length] as T;
  const cookies: string[] = [];
  const logins = await openLane();
  for (let user = 0; user < users; user++) {
    const response = await at(logins, user + Number(isShared)).get(`login/${user}`, '');
    cookies.push(/^set-cookie: ([^;]*)/im.exec(response)?.[1] ?? '');
  }
  for (const connection of logins) connection.close();
  const highest = ports.map(() => 0);
  let limited = 0;

  return async (route, connections, millis) => {
    const lanes = await Promise.all(Array.from({ length: connections }, openLane));
    const micros: number[] = [];
    const begun = performance.now();
    async function drive(lane: (typeof lanes)[number], first: number): Promise<void> {
      for (let i = first, now = begun; now < begun + millis; i++) {
        const from = performance.now();
        const response = await at(lane, i).get(route, at(cookies, i));
        now = performance.now();
        micros.push(1000 * (now - from));
        const [user, count] = response.slice(response.lastIndexOf('\n') + 1, -1).split(' ');
        if (Number(user) !== i % users) throw new MeasurementFailed(`user ${i % users} was taken for ${user ?? ''}`);
        const counter = isShared ? 0 : i % ports.length;
        highest[counter] = Math.max(at(highest, counter), Number(count));
      }
    }
    try {
      await Promise.all(lanes.map(drive));
      if (route === 'limited') limited += micros.length;
      if (sum(highest) !== limited) throw new MeasurementFailed(`${limited} requests were counted as ${sum(highest)}`);
      return { micros, millis: performance.now() - begun };
    } finally {
      for (const connection of lanes.flat()) connection.close();
    }
  };
}
