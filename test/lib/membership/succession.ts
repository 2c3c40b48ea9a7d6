/** A configuration change in which a joiner names its seat. */
import { nodeId, type DomainId } from '../../../lib/ids.js';
import { exclusionOf, type Config, type ConfigChange } from '../../../lib/membership/configuration.js';
import { ordinary } from '../profiles.js';

/** The profile of one of three voters. */
function voter(name: string, incarnation: number) {
  const claims = { weight: 1, process: '', publicKey: '', metadata: '' };
  return { name, incarnation, address: name, ...claims, ...ordinary, voters: 3, hasFolder: true };
}

/** Their lineage. */
const domain = 'a#1' as DomainId;
/** Its rules. */
const rules = { quorum: 'majority', heartbeat: 0, timeout: 0 } as const;

/** The voter a is away. */
export function configWithVacancy(): Config {
  const nodes = [voter('b', 2), voter('c', 3)].map((one) => ({
    ...one,
    id: nodeId(one.name, one.incarnation),
    joined: 2,
  }));
  const roster = { voters: 3, vacant: [{ id: nodeId('a', 1), address: 'a' }], holders: [] };
  return { id: domain, number: 3, rules, nodes, groups: new Map(), roster };
}

/** The voter d succeeds c. */
export const configChange: ConfigChange = {
  number: 4,
  changes: [
    exclusionOf(nodeId('c', 3), 'failed'),
    { kind: 'join', ...voter('d', 4) },
    { kind: 'seat', node: nodeId('c', 3) },
  ],
};
