/** What happens to the processes of one machine over the default transport. */
import { domainScenarios } from './domain-scenarios.js';
import { processScenarios } from './process-scenarios.js';
import type { Scenario } from './scenario.js';

const names = [
  'kill',
  'restart',
  'stopped',
  'frozen',
  'paused',
  'busy',
  'terminated',
  'all-but-one',
  'founding',
  'forty',
];

/** The same as over UDP multicast. */
export const localScenarios: readonly Scenario[] = [...processScenarios, ...domainScenarios]
  .filter(({ name }) => names.includes(name))
  .map((each) => ({ ...each, name: `local-${each.name}`, did: `over Unix sockets: ${each.did}`, over: 'local' }));
