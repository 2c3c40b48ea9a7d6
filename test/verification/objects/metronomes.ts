/** Objects that keep a repeating timer and send to plain actors: see ../ticking/metronome.ts. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { environment } from '../../../actors/index.js';
import {
  type ObjectContext,
  type ObjectProps,
  type SpawnedObjects,
  spawnObjects,
} from '../../../actors/objects/index.js';
import type { Conductor } from '../ticking/conductor.js';
import { emptyScore, type Order, type Score } from '../ticking/metronome.js';

interface Methods {
  /** Returns the place of its note in the state. */
  obey(ctx: ObjectContext<Score>, order: Order): number;
}

/** The objects, and their keys. */
export type Metronomes = SpawnedObjects<Score, Methods>;
export const metronomeKeys = ['m0', 'm1', 'm2'];

/** Spawns a process's part. */
export function spawnMetronomes(system: Ref<never>, conductor: Conductor, props: ObjectProps): Metronomes {
  const methods: Methods = {
    obey(ctx, order) {
      ctx.state = conductor.run(ctx.state, order, hostOf(system).incarnation.id, {
        time: environment(system).now(),
        send: (to, note) => ctx.send(to, note),
        after: (millis, tick, options) => ctx.after(millis, this, options).obey(tick),
        cancel: (name) => ctx.cancel(name),
      });
      return ctx.state.notes.length - 1;
    },
  };
  return spawnObjects(system, { state: emptyScore, methods }, 'metronomes', props);
}
