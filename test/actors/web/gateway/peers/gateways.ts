/** Gateways' peers in the test kit, and a carrier that keeps what it gets. */
import assert from 'node:assert/strict';
import type { ExecutionContext } from 'ava';
import { environment } from '../../../../../actors/index.js';
import type { Entry } from '../../../../../actors/web/gateway/peers/board.js';
import type { Offer } from '../../../../../actors/web/gateway/peers/carriers.js';
import { type Peers, peersOf } from '../../../../../actors/web/gateway/peers/peers.js';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../../../actors/testkit/index.js';

/** Starts the nodes a, b and c, and stops them after the test. */
export async function gateways(t: ExecutionContext, options: Partial<TestDomainOptions<Peers>> = {}) {
  const kit = await testDomain({ spawn: (system) => peersOf(environment(system)), ...options });
  t.teardown(() => kit.stop());
  return { kit, a: kit.node('a').actors, b: kit.node('b').actors, c: kit.node('c').actors };
}

/** An entry whose text follows from its version. */
export const entry = (id: string, version = 0): Entry => ({ id, version, json: `[${version}]` });

/** What a gateway shows in the topic `hall`, such as `ann:0 bob:2`. */
export async function shown(kit: TestDomain<Peers>, { board }: Peers): Promise<string> {
  return (await kit.until(board.entries('hall'))).map(({ id, version }) => `${id}:${version}`).join(' ');
}

/** The warnings and errors of all nodes. */
export const complaints = (kit: TestDomain<Peers>): string[] => kit.log.filter((line) => / (warn|error) /.test(line));

/** A carrier. It throws at a malformed event, and at one after its ride's end. */
export class Tab {
  isBlocked = false;
  readonly texts = new Map<string, string>();
  readonly ended = new Set<string>();
  readonly offer: Offer;

  constructor({ rides }: Peers) {
    this.offer = rides.offer(this);
  }

  write(event: string): void {
    const [, ride = '', data = ''] = /^event: ride\nid: (.+)\ndata: ([^\n\r]+)\n\n$/.exec(event) ?? [];
    const text = JSON.parse(data) as string | null;
    assert(!this.ended.has(ride));
    if (text === null) this.ended.add(ride);
    else this.texts.set(ride, (this.texts.get(ride) ?? '') + text);
  }

  hear(): void {
    // it has no lease
  }

  unblock(): void {
    this.isBlocked = false;
    this.offer.drained();
  }
}
