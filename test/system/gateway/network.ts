/** What lies between browsers and servers: a network that fails on demand, and nginx. */
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { freePort } from '../../harness/ports.js';
import type { Stage } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';

const nginx = '/usr/sbin/nginx';

/** Why there is no nginx, or null. */
export function whyNoNginx(): string | null {
  return existsSync(nginx) ? null : `${nginx} is not installed (Debian: apt-get install nginx-light)`;
}

/** Starts nginx before the servers at these ports. Resolves with its own port, once it serves their page. */
export async function startNginx(stage: Stage, servers: readonly number[]): Promise<number> {
  const [port, file] = [await freePort(), path.join(stage.folder, 'nginx.conf')];
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  // without a master it is one process, which the stage can end
  // by default it shuns a failed server for ten seconds, and here all three fail within that time
  const config = `
    daemon off;
    master_process off;
    pid nginx.pid;
    events {}
    http {
      access_log off;
      ${folders.join(' ')}
      upstream servers { ${servers.map((each) => `server 127.0.0.1:${each} max_fails=0;`).join(' ')} }
      server {
        listen 127.0.0.1:${port};
        location / { proxy_pass http://servers; proxy_set_header Host $http_host; }
      }
    }`;
  writeFileSync(file, config);
  const child = stage.start('nginx', nginx, ['-p', stage.folder, '-c', file, '-e', 'stderr']);
  await eventually(
    () =>
      fetch(`http://127.0.0.1:${port}/`).then(
        ({ ok }) => ok,
        () => false,
      ),
    () => `an answer of nginx:\n${stage.logOf(child)}`,
  );
  return port;
}

/** A TCP proxy that cuts connections. */
export interface Network {
  readonly port: number;
  /** The idempotency keys of calls that have succeeded, and whose answers it has dropped. */
  readonly lostAnswers: ReadonlySet<string>;
  /** `down` cuts all connections, also new ones. `losing answers` cuts that of each call as its result arrives. */
  set(mode: 'up' | 'down' | 'losing answers'): void;
}

/** Starts a {@link Network} that leads to this port, until the stage is cleared. */
export async function startNetwork(stage: Stage, target: number): Promise<Network> {
  const [open, lostAnswers] = [new Set<Socket>(), new Set<string>()];
  let mode: Parameters<Network['set']>[0] = 'up';
  const server = createServer({ noDelay: true }, (near) => {
    if (mode === 'down') return void near.destroy();
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true });
    const cut = (): void => void (open.delete(near), near.destroy(), far.destroy());
    /** That of the call which waits for its answer. */
    let key: string | undefined;
    open.add(near);
    near.on('error', cut).on('close', cut).pipe(far);
    near.on('data', (bytes) => (key = /^idempotency-key: (\S+)/im.exec(bytes.toString())?.[1] ?? key));
    far.on('error', cut).on('end', () => near.end());
    far.on('data', (bytes) => {
      if (key && mode === 'losing answers' && bytes.toString().startsWith('HTTP/1.1 200')) {
        lostAnswers.add(key);
        cut();
      } else near.write(bytes);
      key = undefined;
    });
  });
  const set: Network['set'] = (next) => {
    mode = next;
    if (mode === 'down') for (const socket of open) socket.destroy();
  };
  stage.defer(() => (set('down'), server.close()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: (server.address() as AddressInfo).port, lostAnswers, set };
}
