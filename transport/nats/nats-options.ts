/** The options of the NATS transport, and their checks. No error repeats a value that may be a secret. */
import { TransportError } from '../errors.js';
import { optionsFault } from '../options.js';

/**
 * How a node and a NATS server prove themselves to each other by TLS. The node reads the files for each connection.
 *
 * @example
 * ```ts
 * const tls: NatsTls = { caFile: '/etc/shop/ca.pem' };
 * ```
 */
export interface NatsTls {
  /** A PEM file with the authorities that the node trusts. Default: those of Node.js. */
  readonly caFile?: string;
  /** A PEM file with the node's certificate, for servers that ask for one. */
  readonly certFile?: string;
  /** A PEM file with the private key of that certificate. */
  readonly keyFile?: string;
}

/**
 * Options of {@link nats}.
 *
 * @example
 * ```ts
 * const options: NatsOptions = { servers: ['tls://nats.internal'], credsFile: '/etc/shop/nats.creds' };
 * ```
 */
export interface NatsOptions {
  /** One server or several: `host`, `host:port`, or a URL with `nats://` or `tls://`, which may hold credentials. */
  readonly servers: string | readonly string[];
  /** All subjects begin with this. Default: `nact-groups`. */
  readonly subject?: string;
  /** The name of a user of the server. */
  readonly user?: string | undefined;
  /** That user's password. */
  readonly pass?: string | undefined;
  /** A token, in place of a user. */
  readonly token?: string | undefined;
  /** The seed of a user's NKey. */
  readonly nkey?: string | undefined;
  /** A file with a user's JWT and seed. The node reads it for each connection. */
  readonly credsFile?: string | undefined;
  /** Demands TLS. Default: the node uses TLS if the server offers it. */
  readonly tls?: true | NatsTls;
  /** The smallest `max_payload` of the servers between the nodes. Default: that of the node's own server. */
  readonly payloadBytesMax?: number;
}

/** One server, and how this node gets in there. */
export interface NatsServer extends Pick<NatsOptions, 'user' | 'pass' | 'token' | 'nkey' | 'credsFile'> {
  /** "host:port". Only this may be logged. */
  readonly address: string;
  /** The name or address that its certificate must have. */
  readonly host: string;
  readonly tls: NatsTls | undefined;
}

/** Options that have passed the checks. */
export type NatsSettings = Readonly<ReturnType<typeof natsSettingsOf>>;

/** How subjects begin unless the user says otherwise. */
export const subjectDefault = 'nact-groups';
/** Below this the headers of a message outweigh its bytes. */
export const payloadBytesMin = 128;

const portDefault = 4222;
const credentials = ['user', 'pass', 'token', 'nkey', 'credsFile'] as const;
const tlsFiles = ['caFile', 'certFile', 'keyFile'] as const;
const example = "such as 'nats://10.0.0.1:4222'";

/** Checks the options. Throws a {@link TransportError} that says what to change. */
export function natsSettingsOf(options: NatsOptions) {
  checkKeys('nats', options, ['servers', 'subject', ...credentials, 'tls', 'payloadBytesMax']);
  const { subject = subjectDefault, payloadBytesMax = Infinity } = options;
  if (typeof subject !== 'string' || subject.length > 200 || !/^[\w-]+(\.[\w-]+)*$/.test(subject)) {
    refuse(
      `subject '${String(subject)}' must be words of letters, digits, - and _ between dots, 200 characters at most`,
    );
  }
  if (payloadBytesMax !== Infinity && !(Number.isInteger(payloadBytesMax) && payloadBytesMax >= payloadBytesMin)) {
    refuse(`payloadBytesMax must be a whole number from ${payloadBytesMin}, not ${String(payloadBytesMax)}`);
  }
  for (const name of credentials) checkText(name, options[name]);
  if (options.pass !== undefined && options.user === undefined) refuse('pass needs a user');
  if (options.tls !== undefined && options.tls !== true) checkTls(options.tls);
  return { servers: serversOf(options), subject, payloadBytesMax };
}

function refuse(why: string): never {
  throw new TransportError(`nats: ${why}`);
}

function checkKeys(what: string, value: unknown, known: readonly string[]): void {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  const fault = isObject ? optionsFault(what, value, known) : `${what} takes an object with ${known.join(', ')}`;
  if (fault !== null) throw new TransportError(fault);
}

function checkText(name: string, value: unknown): void {
  if (value === undefined) return;
  if (typeof value !== 'string' || value === '') refuse(`${name} must be a text that is not empty`);
  if (name.endsWith('File') && /\n|---/.test(value)) refuse(`${name} must be the path of a file, not its content`);
}

function checkTls(tls: NatsTls): void {
  checkKeys('nats: tls', tls, tlsFiles);
  for (const name of tlsFiles) checkText(`tls.${name}`, tls[name]);
  if ((tls.certFile === undefined) !== (tls.keyFile === undefined)) refuse('give both tls.certFile and tls.keyFile');
}

function serversOf(options: NatsOptions): NatsServer[] {
  const texts: unknown[] = [options.servers].flat();
  if (texts.length === 0 || !texts.every((text) => typeof text === 'string')) {
    refuse(`servers must be an address or a list of them, ${example}`);
  }
  // a comma in a password splits one address of a command line into two
  const isSecret = texts.some((text) => text.includes('@'));
  return texts.map((text, i) => {
    const hint = isSecret ? '; percent-encode special characters in its credentials' : '';
    const name = isSecret ? `number ${i + 1}` : `'${text}'`;
    return serverAt(text.trim(), options) ?? refuse(`server ${name} is not an address ${example}${hint}`);
  });
}

/** Null if the text is no address. */
function serverAt(text: string, { user, pass, token, nkey, credsFile, tls }: NatsOptions): NatsServer | null {
  try {
    const url = new URL(text.includes('://') ? text : `nats://${text}`);
    const isBare = ['', '/'].includes(url.pathname + url.search + url.hash) && /^[\w.:[\]-]+$/.test(url.hostname);
    if (!isBare || url.port === '0' || !['nats:', 'tls:'].includes(url.protocol)) return null;
    return {
      address: `${url.hostname}:${url.port === '' ? portDefault : url.port}`,
      host: url.hostname.replace(/[[\]]/g, ''),
      tls: tls === true || (tls === undefined && url.protocol === 'tls:') ? {} : tls,
      ...(url.username === '' ? { user, pass, token, nkey, credsFile } : credentialsIn(url)),
    };
  } catch {
    return null;
  }
}

function credentialsIn({ username, password }: URL): Pick<NatsServer, 'user' | 'pass' | 'token'> {
  const user = decodeURIComponent(username);
  return password === '' ? { token: user } : { user, pass: decodeURIComponent(password) };
}
