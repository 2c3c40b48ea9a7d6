/** A whole bank under load, and the faults that strike it in the middle of its methods. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { stageOf } from '../../harness/stage.js';
import { eventually, patience } from '../../harness/waiting.js';
import { machines } from '../processes/deployment.js';
import { compiled, lastRelease, type Release, thisTree } from '../processes/release.js';
import { audit, type Records } from './audit.js';
import { Clients, lanes } from './clients.js';
import { Servers } from './servers.js';
import { Services } from './services.js';

/** The end of a process, and its restart. */
export interface Fault {
  readonly signal: 'SIGKILL' | 'SIGTERM';
  readonly strikesAll?: boolean;
  /** The clients die too, so nobody repeats their calls. */
  readonly killsClients?: boolean;
  /** The services answer a process that leaves. Otherwise its methods outlast its grace. */
  readonly isGentle?: boolean;
  /** The folder of the programs that start afterwards. */
  readonly release: string;
}

/** How a bank begins. */
interface Opening {
  /** Unless the run is thorough, clients begin no orders while a server starts. */
  readonly isThorough: boolean;
  /** Of all servers and of one client. Default: the last. */
  readonly release?: Release;
}

/** Servers, clients of both releases, and outside services. */
export class Bank {
  private constructor(
    private readonly t: ExecutionContext,
    private readonly servers: Servers,
    readonly clients: Clients,
    readonly services: Services,
    readonly isThorough: boolean,
  ) {}

  /** Starts all servers. */
  static async open(t: ExecutionContext, { isThorough, release = lastRelease }: Opening): Promise<Bank> {
    // each wait has its own limit; on a very busy machine they add up
    t.timeout(15 * patience);
    const stage = stageOf(t);
    const services = new Services();
    const servers = await Servers.open(stage, await services.listen(stage));
    await servers.start(compiled(release), machines);
    return new Bank(t, servers, new Clients(stage, servers.urls, [compiled(release), thisTree]), services, isThorough);
  }

  /** Strikes when half of the open orders wait for a service; the others are anywhere. Resolves with the victims. */
  async strike(fault: Fault): Promise<readonly string[]> {
    const { servers, clients, services } = this;
    const began = performance.now();
    if (this.isThorough) await clients.progress();
    services.hold(machines);
    await eventually(() => this.#halfDoneAt(machines) >= lanes, 'methods that wait for a service');
    const busiest = machines.toSorted((a, b) => this.#halfDoneAt([b]) - this.#halfDoneAt([a]));
    const victims = fault.strikesAll ? busiest : busiest.slice(0, 1);
    const story = `${fault.signal} of ${victims.join(', ')} with ${this.#halfDoneAt(victims)} orders half done`;
    if (fault.killsClients) clients.kill();
    services.hold(fault.isGentle ? [] : victims);
    await servers.stop(fault.signal, victims);
    services.hold([]);
    if (this.isThorough) clients.order();
    else clients.pause();
    await servers.start(fault.release, victims);
    clients.order();
    this.t.log(`${story}: ${Math.round(performance.now() - began)} ms`);
    return victims;
  }

  /** Ends the load, and gives the audit's findings. Sends and the orders of dead clients get so long to finish. */
  async close(millisMax = 2 * patience): Promise<string[]> {
    await this.clients.progress();
    await this.clients.finish();
    const { orders, told } = this.clients;
    const until = performance.now() + millisMax;
    const auditAt = async (name: string): Promise<string[]> => {
      const books = (await this.servers.command(name, 'books')) as Pick<Records, 'accounts' | 'served'>;
      return audit({ ...books, orders, told, charges: [...this.services.charges.values()] });
    };
    for (;;) {
      const findings = new Set((await Promise.all(machines.map(auditAt))).flat());
      if (findings.size === 0 || performance.now() > until) {
        this.t.log(`${orders.length} orders, ${told.size} answers, ${this.services.charges.size} payments`);
        return [...findings];
      }
      await sleep(2000);
    }
  }

  #halfDoneAt(names: readonly string[]): number {
    const questions = [...this.services.held.keys()].filter(({ machine }) => names.includes(machine));
    return new Set(questions.map(({ order }) => order.id)).size;
  }
}
