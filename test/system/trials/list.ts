/** The acceptance trials. */
import { ask } from './ask.js';
import { badInput } from './bad-input.js';
import { crashDetection } from './crash-detection.js';
import { flood } from './flood.js';
import { idle } from './idle.js';
import { kills } from './kills.js';
import { manyViews } from './many-views.js';
import { readme } from './readme.js';
import { restarts } from './restarts.js';
import { soak } from './soak.js';
import { speed } from './speed.js';
import { transfer } from './transfer.js';
import type { Trial } from './trial.js';

/** In the order in which they run. */
export const trials: readonly Trial[] = [
  kills,
  restarts,
  crashDetection,
  idle,
  manyViews,
  transfer,
  speed,
  ask,
  badInput,
  flood,
  readme,
  soak,
];
