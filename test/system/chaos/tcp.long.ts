/** Scenarios in which a mesh of TCP connections fails. */
import { tcpScenarios } from './tcp-scenarios.js';
import { playAll } from './play-all.js';

playAll(tcpScenarios, [
  ['tcp-kill', 'tcp-restart', 'tcp-partition-3-2', 'tcp-isolated'],
  ['tcp-loss', 'tcp-reset', 'tcp-half-open'],
]);
