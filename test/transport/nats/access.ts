/**
 * Tests of getting into a NATS server: options, credentials, permissions and TLS. No error may hold a secret.
 *
 * They run one at a time, because a server waits only two seconds for a login.
 */
import { execFileSync } from 'node:child_process';
import dns from 'node:dns';
import { writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import path from 'node:path';
import { mock } from 'node:test';
import { inspect } from 'node:util';
import { nkeys } from '@nats-io/transport-node';
import test, { type ExecutionContext } from 'ava';
import { nats, type NatsOptions } from '../../../actors/nats.js';
import { TransportError } from '../../../transport/errors.js';
import { ExposedError } from '../../../transport/encryption/exposure.js';
import { loadClient, logIn } from '../../../transport/nats/client.js';
import { whyNoOpenssl } from '../../harness/openssl.js';
import { stageOf } from '../../harness/stage.js';
import { listen } from '../listener.js';
import { exchange, openPair } from './pair.js';
import { freeAddress, startCluster, startNats } from './server.js';

const secret = 'hush-hush';

async function refuses(t: ExecutionContext, options: unknown, message: RegExp): Promise<void> {
  const opened = listen(nats(options as NatsOptions), 'pair');
  const error = await t.throwsAsync(opened, { instanceOf: TransportError, message });
  t.false(inspect(error, { depth: 9 }).includes(secret));
}

test.serial('wrong options, a missing key and a missing server are named', async (t) => {
  const servers = await freeAddress();
  await refuses(t, `nats://${secret}@${servers}`, /takes an object with servers/);
  await refuses(t, {}, /servers must be an address/);
  await refuses(t, { servers: [] }, /servers must be an address/);
  await refuses(t, { servers: `ws://${servers}` }, /'ws:.*' is not an address/);
  await refuses(t, { servers: [`u:${secret}`, `x@${servers}`] }, /server number 1 .* percent-encode/);
  await refuses(t, { servers, password: secret }, /no option 'password'/);
  await refuses(t, { servers, pass: secret }, /pass needs a user/);
  await refuses(t, { servers, subject: 'a.*' }, /subject 'a\.\*'/);
  await refuses(t, { servers, payloadBytesMax: 5 }, /from 128, not 5/);
  await refuses(t, { servers, nkey: secret }, /no user's seed/);
  await refuses(t, { servers, credsFile: `---\n${secret}` }, /not its content/);
  await refuses(t, { servers, credsFile: 'missing.creds' }, /no such file.*missing.creds/);
  await refuses(t, { servers, tls: { certFile: 'a' } }, /both/);
  await refuses(t, { servers: `${secret}@${servers}` }, new RegExp(`${servers}: nobody listens there`));
  const keyless = listen((domain, handlers) => nats({ servers })(domain, handlers), 'pair');
  await t.throwsAsync(keyless, { instanceOf: ExposedError });
});

test.serial('a password, a token and an NKey let a node in, and wrong ones are refused', async (t) => {
  const user = nkeys.createUser();
  const users = `authorization { users: [{ user: u, password: "${secret}/@" }, { nkey: ${user.getPublicKey()} }] }`;
  const stage = stageOf(t);
  const { address: servers } = await startNats(stage, users);
  const nkey = Buffer.from(user.getSeed()).toString();
  const pair = await openPair(t, { servers: `nats://u:${secret}%2F%40@${servers}` }, { servers, nkey });
  t.false(pair[0].transport.description.includes(secret));
  await refuses(t, { servers, user: 'u', pass: secret }, /refuses the credentials/);
  await refuses(t, { servers }, /refuses the credentials/);
  const { address } = await startNats(stage, `authorization { token: "${secret}" }`);
  await openPair(t, { servers: [servers, address], token: secret }, { servers: `${secret}@${address}` });
});

type KeyPair = ReturnType<typeof nkeys.createUser>;

function jwt(issuer: KeyPair, holder: KeyPair, claims: object): string {
  const body = { iss: issuer.getPublicKey(), sub: holder.getPublicKey(), nats: { ...claims, version: 2 } };
  const signed = [{ typ: 'JWT', alg: 'ed25519-nkey' }, body]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`;
}

test.serial("a credentials file lets a node in, which follows its account's limit on payloads", async (t) => {
  const stage = stageOf(t);
  const [operator, account, user] = [nkeys.createOperator(), nkeys.createAccount(), nkeys.createUser()];
  const limits = { subs: -1, data: -1, payload: 2000, conn: -1 };
  const { address: servers } = await startNats(
    stage,
    `operator: "${jwt(operator, operator, { type: 'operator' })}"\nresolver: MEMORY\n` +
      `resolver_preload { ${account.getPublicKey()}: "${jwt(operator, account, { type: 'account', limits })}" }`,
  );
  const block = (name: string, text: string) => `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n\n`;
  const credsFile = path.join(stage.folder, 'user.creds');
  writeFileSync(credsFile, secret);
  await refuses(t, { servers, credsFile }, /user.creds holds no user's JWT/);
  const seed = block('USER NKEY SEED', Buffer.from(user.getSeed()).toString());
  writeFileSync(credsFile, block('NATS USER JWT', jwt(account, user, { type: 'user', ...limits })) + seed);
  await exchange(t, await openPair(t, { servers, credsFile }));
});

test.serial(
  'a denied subject is named, at the start and later, and the node is back when it is allowed again',
  async (t) => {
    const allowing = (subscribe: string) =>
      `authorization { users: [{ user: u, password: "${secret}", permissions {
       publish: ["both.>", "say.>"], subscribe: ["hear.>", "${subscribe}"] } }] }`;
    const server = await startNats(stageOf(t), allowing('both.>'));
    const login = { servers: server.address, user: 'u', pass: secret };
    await refuses(t, { ...login, subject: 'say' }, /for Subscription .* allow this user .* 'say\.>'/);
    await refuses(t, { ...login, subject: 'hear' }, /for Publish .* allow this user .* 'hear\.>'/);
    const pair = await openPair(t, { ...login, subject: 'both' });
    server.reload(allowing('other'));
    for (const node of pair) await node.until(() => /allow this user.*keeps trying/.test(node.errors.join()));
    server.reload(allowing('both.>'));
    await exchange(t, pair);
    t.false(inspect(pair[0].errors).includes(secret));
  },
);

const lack = whyNoOpenssl();
if (lack) console.log(`NATS is not tried with TLS: ${lack}`);
const withTls = lack ? test.serial.skip : test.serial;

withTls('TLS works with certificates at both ends, and a node that demands it takes nothing less', async (t) => {
  const stage = stageOf(t);
  const [certFile, keyFile] = [path.join(stage.folder, 'cert.pem'), path.join(stage.folder, 'key.pem')];
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'.split(' ');
  execFileSync('openssl', [...request, '-out', certFile, '-keyout', keyFile], { stdio: 'pipe' });
  const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${certFile}", verify: true }`;
  const { address: servers } = await startNats(stage, config);
  await exchange(t, await openPair(t, { servers, tls: { caFile: certFile, certFile, keyFile } }));
  await refuses(t, { servers }, /TLS failed \(.*SELF_SIGNED/);
  await refuses(t, { servers, tls: { caFile: certFile } }, /certificate/);
  await refuses(t, { servers: `tls://${(await startNats(stage)).address}` }, /does not support 'tls'/);
});

test.serial('a server that resets the login may have wanted a certificate', async (t) => {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).once('data', () => socket.resetAndDestroy());
    socket.write('INFO {"version":"2.9.10","proto":1,"max_payload":1048576}\r\n');
  }).listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  const servers = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await refuses(t, { servers }, /reset by the peer .* wants a certificate.* tls\.certFile/);
});

test.serial('a server that refuses the node gives its reason, though its cluster would accept the node', async (t) => {
  const stage = stageOf(t);
  const route = await freeAddress();
  await startNats(stage, `cluster { name: c, listen: "${route}" }`);
  const cluster = `cluster { name: c, listen: "${await freeAddress()}", routes: ["nats://${route}"] }`;
  const closed = await startNats(stage, `${cluster}\nauthorization { token: secret }`);
  await closed.logged(/Route connection created/);
  await t.throwsAsync(openPair(t, { servers: closed.address }), { message: /refuses the credentials/ });
});

test.serial('a node that was given one server moves to an announced one when that dies', async (t) => {
  const [first, second] = await startCluster(stageOf(t), 2);
  const pair = await openPair(t, { servers: first?.address ?? '' }, { servers: second?.address ?? '' });
  await first?.kill();
  await exchange(t, pair);
});

test.serial('a node that closes during the lookup of a name does not log in afterwards', async (t) => {
  const address = (await startNats(stageOf(t))).address.replace('127.0.0.1', 'nats.test');
  const closing = new AbortController();
  const lookup = mock.method(dns, 'lookup', (_name: string, _how: unknown, answer: (...parts: unknown[]) => void) => {
    closing.abort();
    answer(null, [{ address: '127.0.0.1', family: 4 }]);
  });
  t.teardown(() => lookup.mock.restore());
  const login = logIn(await loadClient(), { address, host: 'nats.test', tls: undefined }, closing.signal);
  await t.throwsAsync(login.then((connection) => connection.close()));
  t.is(lookup.mock.callCount(), 1);
});
