/** Loads NATS's own client, makes one connection with it, and explains its errors. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readFile } from 'node:fs/promises';
import { isIP, type Socket } from 'node:net';
import type * as Nats from '@nats-io/transport-node';
import { codeOf, reasonOf, TransportError } from '../errors.js';
import { afterAwake } from '../waiting.js';
import type { NatsServer } from './nats-options.js';

/** The client's package. */
export type NatsClient = typeof Nats;

/** How long a server may take to let a node in: TLS and the login take five round trips. */
export const loginMillisMax = 3000;

/** Loads the client. Rejects with a {@link TransportError} if it is not installed. */
export async function loadClient(): Promise<NatsClient> {
  try {
    return await import('@nats-io/transport-node');
  } catch (error) {
    if (!codeOf(error).endsWith('MODULE_NOT_FOUND')) throw error;
    throw new TransportError('the NATS transport needs its client: npm install @nats-io/transport-node', {
      cause: error,
    });
  }
}

/** Connects to one server. The connection does not come back by itself. `signal` ends the attempt. */
export async function logIn(client: NatsClient, server: NatsServer, signal: AbortSignal): Promise<Nats.NatsConnection> {
  const { address, host, tls } = server;
  const certified = isIP(host) === 0 ? { servername: host } : { host };
  const options: Nats.ConnectionOptions = {
    servers: address,
    name: 'nact-groups',
    authenticator: await authenticatorsOf(client, server),
    ...(tls === undefined ? {} : { tls: { ...tls, ...certified } }),
    reconnect: false,
    noEcho: true,
  };
  const connect = (more: Nats.ConnectionOptions): Promise<Nats.NatsConnection> => {
    signal.throwIfAborted();
    return leavingNoSocket(() => client.connect({ ...options, ...more }), signal);
  };
  // the session needs the servers that this one announces, but after a refusal the client must not try them by itself
  const elsewhere = new Error('the client has turned to another server');
  let dials = 0;
  const reconnectToServer = (): null => {
    if (++dials > 1) throw elsewhere;
    return null;
  };
  try {
    return await connect({ reconnectToServer });
  } catch (error) {
    if (!(error instanceof Error) || error.cause !== elsewhere) throw error;
    // that error has replaced the server's reason, which a login without the announcements gives again
    return connect({ ignoreClusterUpdates: true });
  }
}

async function authenticatorsOf(client: NatsClient, server: NatsServer): Promise<Nats.Authenticator[]> {
  const { user, pass, token, nkey, credsFile } = server;
  const all: Nats.Authenticator[] = [];
  if (user !== undefined) all.push(client.usernamePasswordAuthenticator(user, pass));
  if (token !== undefined) all.push(client.tokenAuthenticator(token));
  if (nkey !== undefined) {
    all.push(tried(client.nkeyAuthenticator(Buffer.from(nkey.trim())), "nkey is no user's seed, which begins with SU"));
  }
  if (credsFile !== undefined) {
    all.push(tried(client.credsAuthenticator(await readFile(credsFile)), `${credsFile} holds no user's JWT and seed`));
  }
  return all;
}

/** Tries an authenticator. Its own error may quote the secret, so `fault` replaces that. */
function tried(authenticator: Nats.Authenticator, fault: string): Nats.Authenticator {
  try {
    // those of NKeys and credentials are synchronous
    void authenticator();
    return authenticator;
  } catch {
    throw new Error(fault);
  }
}

/**
 * Gives each socket of an attempt a timeout, and closes the socket if the attempt fails. The client's own timeout also
 * counts the time in which this process was busy, and leaves the socket open, which would keep the process alive.
 */
async function leavingNoSocket<T>(connect: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const attempt = new AsyncLocalStorage<true>();
  let latest: Socket | undefined;
  let patience: NodeJS.Timeout | undefined;
  let late: Error | undefined;
  const end = (): void => void latest?.destroy();
  const note = (message: unknown): void => {
    if (attempt.getStore() === undefined) return;
    // the client tries the addresses of a name one after the other
    end();
    latest = (message as { socket: Socket }).socket;
    // an abort during the lookup found no socket; this one can be closed only once it has begun to connect
    if (signal.aborted) process.nextTick(end);
    clearInterval(patience);
    patience = afterAwake(loginMillisMax, () => {
      late = new Error(`no answer within ${loginMillisMax} ms: check its address`);
      end();
    });
  };
  subscribe('net.client.socket', note);
  signal.addEventListener('abort', end);
  try {
    return await attempt.run(true, connect);
  } catch (error) {
    end();
    throw late ?? error;
  } finally {
    clearInterval(patience);
    signal.removeEventListener('abort', end);
    unsubscribe('net.client.socket', note);
  }
}

/** Why a server did not serve this node, and what to do about it. `subject`: how the node's subjects begin. */
export function explain(client: NatsClient, error: unknown, subject: string): string {
  if (!(error instanceof Error)) return 'it closed the connection';
  if (error instanceof client.AuthorizationError || error instanceof client.UserAuthenticationExpiredError) {
    return `it refuses the credentials (${error.message}): check the user and password, token, NKey or credentials file`;
  }
  if (error instanceof client.PermissionViolationError) {
    return `${error.message}: allow this user to publish and subscribe to '${subject}.>', or set subject`;
  }
  if (error.message === 'connection refused') return 'nobody listens there: start the server, or check its address';
  if (/CERT|SSL|TLS|SIGNATURE/.test(codeOf(error))) return `TLS failed (${codeOf(error)}): check the certificates`;
  return reasonOf(error);
}

/**
 * What else to check if a server has hung up during a login. In TLS 1.3 it judges the node's certificate after the
 * handshake, and its reset may overtake the alert that says why.
 */
export function hintFor(error: unknown): string {
  return ['ECONNRESET', 'EPIPE'].includes(codeOf(error))
    ? ': if it uses TLS, check whether it wants a certificate, and accepts that of tls.certFile'
    : '';
}
