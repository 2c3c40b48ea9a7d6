/** Scenarios in which processes fail. */
import { processScenarios } from './process-scenarios.js';
import { playAll } from './play-all.js';

playAll(processScenarios, [
  ['paused', 'kill', 'restart', 'terminated', 'stopped'],
  ['busy', 'joiner-dies', 'throttled'],
]);
