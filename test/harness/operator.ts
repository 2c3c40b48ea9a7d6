/** What `nact-groups force` does, for a domain in virtual time. */
import { tell } from '../../actors/groups/host/host.js';
import { hostOf } from '../../actors/groups/host/registry.js';
import type { TestDomain } from '../../actors/testkit/domain.js';
import { ask, overhearPacket, Observer } from '../../lib/inspection/observer.js';
import { giveOrder, planOf, progressOf } from '../../lib/inspection/operator.js';
import type { Situation } from '../../lib/inspection/force-orders.js';

const address = 'operator';
let operators = 0;

/** Forces the domain on, and returns the plan. The operator hears all nodes that run, across any cut. */
export async function forceFromOutside<Actors>(domain: TestDomain<Actors>): Promise<Situation> {
  const hosts = domain.nodes.map(({ system }) => hostOf(system));
  const options = { domain: hosts[0]?.options.domain ?? '', name: 'op', metadata: '', isOperator: true };
  const operator = new Observer({ ...options, incarnation: 7e6 + operators++ }, 0);
  for (const transport of hosts.flatMap((host) => host.network.transport ?? [])) {
    const unicast = transport.unicast.bind(transport);
    transport.unicast = (to, bytes) =>
      to === address ? void overhearPacket(operator, bytes, transport.address, domain.now) : unicast(to, bytes);
  }
  const talk = async (millis: number, isOver = () => false): Promise<void> => {
    for (const end = domain.now + millis; domain.now < end && !isOver(); await domain.advance(100)) {
      for (const { bytes } of ask(operator, domain.now))
        for (const host of hosts) tell(host, { kind: 'datagram', bytes, from: address });
    }
  };
  await talk(1500);
  const plan = planOf(operator, [], domain.now);
  if (!plan.ok) throw new Error(plan.why);
  giveOrder(operator, plan.target, domain.now);
  const progress = () => progressOf(operator, plan.target, domain.now);
  await talk(20_000, () => progress().kind === 'going');
  if (progress().kind !== 'going') throw new Error(JSON.stringify(progress()));
  return plan.target;
}
