/** The counters in PostgreSQL: a primary and two synchronous standbys, so a call waits for three disks. */
import { type ChildProcess, execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { MeasurementFailed } from '../crew.js';
import { findClient } from '../peers/catalogue.js';
import { loadClient } from '../peers/channel.js';
import { startBound } from '../peers/server.js';
import { isLiving, privateNetwork } from '../processes.js';
import { connections, copies } from '../shards/counters/rows.js';
import { loopback } from '../sockets.js';
import type { PostgresSetup } from './work.js';

/** The part of a client of the package `pg` that is used here. */
export interface Connection {
  query<Row>(query: object): Promise<{ rows: [Row, ...Row[]] }>;
  release(): void;
}

interface Pool extends Pick<Connection, 'query'> {
  connect(): Promise<Connection>;
}

const debianFolder = '/usr/lib/postgresql';
const startMillisMax = 30_000;
/** PostgreSQL refuses to run as root. */
const isRoot = process.getuid?.() === 0;

const upsert =
  'insert into counters values ($1, 1) on conflict (key) do update set count = counters.count + 1 returning count';

/** A server's pool, with a connection for each of its clients. `options` are those of each session. */
export async function poolOf({ url, modules }: PostgresSetup, options?: string): Promise<Pool> {
  const pg = await loadClient<{ Pool: new (options: object) => Pool }>(modules, 'pg');
  return new pg.Pool({ connectionString: url, max: connections / copies, idleTimeoutMillis: 0, options });
}

/** Resolves with a server's function that adds one. */
export async function openPool(setup: PostgresSetup): Promise<(key: string) => Promise<number>> {
  const pool = await poolOf(setup);
  return async (key) =>
    (await pool.query<{ count: number }>({ name: 'add', text: upsert, values: [key] })).rows[0].count;
}

/** Makes so many counters, each with a text that hardly compresses. */
export async function fillTable(url: string, keys: number, textBytes: number): Promise<void> {
  const hashes = `select string_agg(sha512((n || '/' || i)::bytea), '') from generate_series(0, ${textBytes} / 64) i`;
  const row = `'cart-' || n, 0, left(encode((${hashes}), 'base64'), ${textBytes})`;
  await query(url, 'alter table counters add column body text');
  await query(url, `insert into counters select ${row} from generate_series(0, ${keys - 1}) n`);
  await query(url, 'vacuum analyze counters');
  await query(url, 'checkpoint');
}

/** The commands that install what is missing. */
export function missingForPostgres(modules: string): string[] {
  return [
    ...(findPrograms() ? [] : ['apt-get install postgresql']),
    ...(findClient(modules, 'pg') ? [] : [`npm install --ignore-scripts --prefix ${modules} pg@8`]),
  ];
}

/** Starts the three servers, measures with the primary's URL, and ends them. */
export async function withPostgres<T>(measure: (url: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-postgres-'));
  const { port } = privateNetwork();
  const password = randomUUID();
  const url = `postgres://bench:${password}@${loopback}:${port}/postgres`;
  const dataOf = (index: number): string => path.join(folder, String(index));
  const servers: ChildProcess[] = [];
  try {
    const passwordFile = path.join(folder, 'password');
    writeFileSync(passwordFile, password);
    if (isRoot) execFileSync('chown', ['-R', 'postgres', folder]);
    await run('initdb', '--auth=md5', '--username=bench', `--pwfile=${passwordFile}`, '--no-locale', dataOf(0));
    servers.push(startServer(dataOf(0), port));
    await untilTrue(url, 'select true');
    for (let index = 1; index < copies; index++) {
      await run('pg_basebackup', '-d', url, '--checkpoint=fast', '--write-recovery-conf', '-D', dataOf(index));
      servers.push(startServer(dataOf(index), port + index));
    }
    await untilTrue(url, `select count(*) = ${copies - 1} from pg_stat_replication where sync_state = 'sync'`);
    await query(url, 'create table counters (key text primary key, count int)');
    return await measure(url);
  } finally {
    await Promise.all(servers.filter(isLiving).map(stopServer));
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The folder of the server on the `PATH`, or else of Debian's newest. */
function findPrograms(): string | undefined {
  const ofDebian = (existsSync(debianFolder) ? readdirSync(debianFolder) : [])
    .sort((a, b) => Number(b) - Number(a))
    .map((version) => path.join(debianFolder, version, 'bin'));
  const onPath = process.env['PATH']?.split(path.delimiter) ?? [];
  const server = [...onPath, ...ofDebian].map((folder) => path.join(folder, 'postgres')).find(existsSync);
  // a link to the server need not have the other programs beside it
  return server && path.dirname(realpathSync(server));
}

function launch(program: string, args: readonly string[]): ChildProcess {
  const user = isRoot ? ['--reuid=postgres', '--regid=postgres', '--clear-groups'] : [];
  return startBound([...user, path.join(findPrograms() ?? '', program), ...args], 'ignore');
}

function startServer(data: string, port: number): ChildProcess {
  const standbys = `--synchronous_standby_names=${copies - 1} (*)`;
  const server = launch('postgres', ['-D', data, '-h', loopback, '-p', String(port), '-k', '', standbys]);
  server.stderr?.resume();
  return server;
}

/** With this signal a server also ends its own processes, and frees its shared memory. */
async function stopServer(server: ChildProcess): Promise<void> {
  server.kill('SIGQUIT');
  await once(server, 'exit');
}

async function run(program: string, ...args: readonly string[]): Promise<string> {
  const child = launch(program, args);
  const { stdout, stderr } = child;
  const [said, why] = await Promise.all([stdout ? text(stdout) : '', stderr ? text(stderr) : '', once(child, 'exit')]);
  if (child.exitCode !== 0) throw new MeasurementFailed(`${program} has failed: ${why}`);
  return said.trim();
}

function query(url: string, sql: string): Promise<string> {
  return run('psql', '--no-psqlrc', '--tuples-only', '--command', sql, url);
}

async function untilTrue(url: string, sql: string): Promise<void> {
  for (const end = performance.now() + startMillisMax; ; await sleep(100)) {
    const said = await query(url, sql).catch(String);
    if (said === 't') return;
    if (performance.now() > end) throw new MeasurementFailed(`PostgreSQL has not started: "${sql}" gives ${said}`);
  }
}
