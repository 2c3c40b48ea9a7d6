/** Scenarios in which whole domains, or the paths between hosts, fail. */
import { domainScenarios } from './domain-scenarios.js';
import { pathScenarios } from './path-scenarios.js';
import { playAll } from './play-all.js';

playAll([...domainScenarios, ...pathScenarios], [['one-way', 'meeting']]);
