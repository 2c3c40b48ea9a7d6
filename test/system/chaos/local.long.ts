/** Scenarios in which processes fail, over the default transport. */
import { localScenarios } from './local-scenarios.js';
import { playAll } from './play-all.js';

playAll(localScenarios, [['local-paused', 'local-kill', 'local-restart', 'local-terminated', 'local-stopped']]);
