/** The tests of transport.long.ts. One import loads them all, since ava takes no test after the first have begun. */
import { firstNatsScenarios } from '../chaos/nats-scenarios.js';
import { playAll } from '../chaos/play-all.js';
import './carrying.js';
import './commands.js';
import './frozen.js';

playAll(firstNatsScenarios);
