/** An operator for a domain in virtual time. */
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { Operator } from '../../../../actors/groups/admin/operator.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';

/** Sends requests from within a node, and lets time pass until each has its answer. */
export function askingAt<T>(shop: TestDomain<T>, node: string): Operator['ask'] {
  return (...request) => shop.until(operatorWithin(hostOf(shop.node(node).system)).ask(...request), 60_000);
}
