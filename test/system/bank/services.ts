/** The world outside the bank, as one HTTP server. It can hold its answers back, so that a fault finds methods half done. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Stage } from '../../harness/stage.js';
import type { Order } from './orders.js';

/** A `lookup` only takes time. The others may refuse. */
export type Service = 'lookup' | 'screening' | 'clearing' | 'payment';

/** The body of a request. */
export interface Question {
  readonly machine: string;
  readonly service: Service;
  readonly order: Order;
  readonly idempotencyKey: string;
}

/** What the payment service has done under one idempotency key. */
export interface Charge {
  readonly order: string;
  readonly isAccepted: boolean;
}

/** All services. */
export class Services {
  readonly charges = new Map<string, Charge>();
  /** The questions whose answers are held back. They have had their effects. */
  readonly held = new Map<Question, () => void>();
  /** The orders that the clearing house has turned away. */
  readonly uncleared = new Set<string>();
  isClearing = false;
  readonly #refused = new Set<string>();
  #holds: (machine: string) => boolean = () => false;

  /** Serves until the stage is cleared. Resolves with the URL. */
  async listen(stage: Stage): Promise<string> {
    const server = createServer((request, response) => {
      const answer = (status: number): void => void response.writeHead(status, { connection: 'close' }).end();
      json(request).then(
        (question) => this.#take(question as Question, answer),
        () => response.destroy(),
      );
    });
    stage.defer(() => server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Holds back the look-ups and payments of these machines, and answers those of the others. */
  hold(machines: readonly string[]): void {
    this.#holds = (machine) => machines.includes(machine);
    for (const [question, answer] of this.held) {
      if (this.#holds(question.machine)) continue;
      this.held.delete(question);
      answer();
    }
  }

  #take(question: Question, answer: (status: number) => void): void {
    const status = this.#accepts(question) ? 204 : 402;
    if (question.service === 'screening' || question.service === 'clearing') answer(status);
    else if (this.#holds(question.machine)) this.held.set(question, () => answer(status));
    else setTimeout(answer, Math.random() * 100, status);
  }

  #accepts({ service, order, idempotencyKey }: Question): boolean {
    if (service === 'lookup') return true;
    if (service === 'screening') return this.#hasLuck(order);
    if (service === 'clearing') {
      if (!this.isClearing) this.uncleared.add(order.id);
      return this.isClearing;
    }
    const charge = this.charges.get(idempotencyKey) ?? { order: order.id, isAccepted: this.#hasLuck(order) };
    this.charges.set(idempotencyKey, charge);
    return charge.isAccepted;
  }

  #hasLuck({ id, isUnlucky }: Order): boolean {
    if (!isUnlucky || this.#refused.has(id)) return true;
    this.#refused.add(id);
    return false;
  }
}
