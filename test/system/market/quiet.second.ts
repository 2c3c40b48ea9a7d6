/** A start, a script, a rolling deploy by the manual and an orderly stop log nothing at `warn` or above. */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { eventually, freshDomain, patience } from '../../harness/waiting.js';
import { addGifts, copyOfMarket, edit } from './site.js';
import { call } from './visitor.js';

/** What a process adds to the market's options. `tcp` has the options of that transport. */
interface Options {
  readonly directory: string;
  readonly script?: boolean;
  readonly voters?: number;
  readonly tcp?: { readonly listen: string; readonly seeds: readonly string[] };
}

/** The only line that the market itself prints. */
const isPayment = /^payment /;
/** These warnings are true on a machine that is busy with other tests. */
const ofBusyMachine = / warn ((the disk of \S+|shard \d+ of \S+) is slow: |.* a slow member: the process of )/;

const script = `
import { leaveDomain } from 'nact-groups';
import { market, system } from './market.js';
import { hashed } from './passwords.js';

const password = await hashed('secret of all');
const names = Array.from({ length: 20 }, (_, n) => 'seeded' + n);
await Promise.all(names.map((name) => market.accounts.of(name).open(name + '@example.com', password)));
await Promise.all(names.map((name) => market.wallets.of(name).earn(1)));
await leaveDomain(system);
`;

/** A copy of the market with a script. Each process takes its {@link Options} from the variable `OPTIONS`. */
function marketWithScript(t: ExecutionContext): string {
  const copy = copyOfMarket(t);
  writeFileSync(path.join(copy, 'script.js'), script);
  edit(
    copy,
    'market.js',
    "import { groups } from 'nact-groups';",
    `import { groups, tcp } from 'nact-groups';
    const { tcp: wire, ...plain } = JSON.parse(process.env.OPTIONS);
    const options = { ...plain, transport: wire && tcp(wire), insecure: true };`,
  );
  edit(copy, 'market.js', 'directory: path.resolve(DIRECTORY)', '...options');
  return copy;
}

/** The processes of one market. */
class Market {
  readonly #stage;
  readonly #domain = freshDomain();
  readonly #started: ChildProcess[] = [];
  readonly copy: string;

  constructor(t: ExecutionContext) {
    this.#stage = stageOf(t);
    this.copy = marketWithScript(t);
  }

  /** All that the processes have printed. The library prints only warnings and errors. */
  get output(): string {
    return this.#started.map((child) => this.#stage.logOf(child)).join('');
  }

  /** The path of a directory with this name. */
  directory(name: string): string {
    return path.join(this.#stage.folder, name);
  }

  /** Starts a program of the copy. */
  start(program: 'server' | 'script', options: Options, port = 0): ChildProcess {
    const env = { DOMAIN: this.#domain, PORT: String(port), OPTIONS: JSON.stringify(options) };
    const file = path.join(this.copy, `${program}.js`);
    const child = this.#stage.start(program, process.execPath, [file], { env, ipc: program === 'server' });
    this.#started.push(child);
    return child;
  }

  /** Starts a server, and waits until it says that `isSafe` is true. */
  async serve(options: Options, port: number): Promise<ChildProcess> {
    let isSafe = false;
    const server = this.start('server', options, port).once('message', () => (isSafe = true));
    await this.until(() => isSafe, 'a safe server');
    return server;
  }

  /** Waits until a process has ended well. */
  ended(child: ChildProcess): Promise<void> {
    return this.until(() => child.exitCode === 0, `the end of ${child.spawnargs.join(' ')}`);
  }

  /** Waits for a condition. A failure shows the output. */
  until(isMet: () => boolean, what: string): Promise<void> {
    return eventually(isMet, () => `${what}, after:\n${this.output}`, 3 * patience);
  }
}

/** Members who list things and buy them, through the servers that a load balancer would choose. */
class Trade {
  /** The addresses of the servers that are up. */
  readonly urls = new Set<string>();
  /** How many orders were placed. */
  orders = 0;
  #isOver = false;
  #turn = 0;
  #traders: Promise<void>[] = [];

  /** Signs two members up, and lets them trade. */
  async begin(): Promise<void> {
    const [ann, bob] = [await this.#signUp('ann'), await this.#signUp('bob')];
    this.#traders = [this.#trade(ann, bob, 'bob'), this.#trade(bob, ann, 'ann')];
  }

  /** Waits for the calls that are open. */
  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#traders);
  }

  #nextUrl(): string {
    return [...this.urls][this.#turn++ % this.urls.size] ?? '';
  }

  async #signUp(name: string): Promise<string> {
    const body = JSON.stringify({ name, email: `${name}@example.com`, password: `secret of ${name}` });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${this.#nextUrl()}accounts`, { method: 'POST', headers, body });
    return response.headers.getSetCookie()[0]?.split(';')[0] ?? '';
  }

  async #trade(seller: string, buyer: string, buyerName: string): Promise<void> {
    while (!this.#isOver) {
      const key = randomUUID();
      try {
        // this makes a send, which takes half a second
        await call(this.#nextUrl(), `accounts/addMoney?key=${buyerName}`, 1, buyer);
        await call(this.#nextUrl(), `listings/open?key=${key}`, { title: 'Cup', description: 'Red', price: 1 }, seller);
        const answer = await call(this.#nextUrl(), `orders/place?key=${key}`, 1, buyer);
        if (!answer.includes('error')) this.orders += 1;
      } catch {
        // a server that stops closes its connections
      }
    }
  }
}

/** Runs the whole course. `optionsOf` gives the options of the servers 0 to 2. */
async function staysQuiet(t: ExecutionContext, market: Market, optionsOf: (server: number) => Options): Promise<void> {
  const ports = [await freePort(), await freePort(), await freePort()];
  const urlOf = (port: number): string => `http://127.0.0.1:${port}/`;
  const startAll = () => Promise.all(ports.map((port, n) => market.serve(optionsOf(n), port)));
  const stopAll = async (all: readonly ChildProcess[]): Promise<void> => {
    for (const server of all) server.kill('SIGTERM');
    await Promise.all(all.map((server) => market.ended(server)));
  };

  const servers = await startAll();
  await market.ended(market.start('script', { ...optionsOf(0), script: true }));

  const trade = new Trade();
  t.teardown(() => trade.end());
  const someOrders = (wanted = trade.orders + 10) => market.until(() => trade.orders >= wanted, 'ten more orders');
  for (const port of ports) trade.urls.add(urlOf(port));
  await trade.begin();
  await someOrders();
  addGifts(market.copy);
  for (const [n, port] of ports.entries()) {
    const old = servers[n] as ChildProcess;
    trade.urls.delete(urlOf(port));
    // the server waits for `canStop`, and then does what it does at SIGTERM
    old.send('retire');
    await market.ended(old);
    servers[n] = await market.serve(optionsOf(n), port);
    trade.urls.add(urlOf(port));
    await someOrders();
  }
  await trade.end();

  await stopAll(servers);
  await stopAll(await startAll());
  const lines = market.output.split('\n').filter(Boolean);
  t.true(lines.some((line) => isPayment.test(line)));
  t.deepEqual(
    lines.filter((line) => !isPayment.test(line) && !ofBusyMachine.test(line)),
    [],
  );
}

test.serial('the market logs no warning in its ordinary life on one machine', async (t) => {
  const market = new Market(t);
  await staysQuiet(t, market, () => ({ directory: market.directory('data') }));
});

test.serial('the market logs no warning in its ordinary life with three voters over TCP', async (t) => {
  const market = new Market(t);
  const seeds = [await freePort(), await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`);
  await staysQuiet(t, market, (n) => ({
    directory: market.directory(`data-${n}`),
    voters: 3,
    tcp: { listen: seeds[n] ?? '', seeds },
  }));
});
