/** The tests of transport.long.ts. One import loads them all, since ava takes no test after the first have begun. */
import { firstNatsScenarios } from '../../system/chaos/nats-scenarios.js';
import { playAll } from '../../system/chaos/play-all.js';
import './carrying.js';
import './commands.js';
import './frozen.js';
import './silent-servers.js';

playAll(firstNatsScenarios);
