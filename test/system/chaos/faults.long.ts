/** The commonest faults, with real processes over UDP and TCP. The files *.long.ts play all scenarios. */
import { playAll } from './play-all.js';
import { scenarios } from './scenarios.js';

const series = [['kill', 'restart', 'stopped'], ['tcp-partition-3-2']];

playAll(
  scenarios.filter(({ name }) => series.flat().includes(name)),
  series,
);
