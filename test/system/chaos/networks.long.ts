/** Scenarios in which networks fail. */
import { networkScenarios } from './network-scenarios.js';
import { playAll } from './play-all.js';

playAll(networkScenarios, [
  ['partition-3-2', 'isolated', 'partition-2-2-1', 'flapping', 'forced'],
  ['loss', 'partition-2-2', 'unplugged', 'refused', 'remade', 'renumbered'],
]);
