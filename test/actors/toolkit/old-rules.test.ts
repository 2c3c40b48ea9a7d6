/** The tools replay any log to the same state, results and notices as release 0.6.0, also where old rules begin and end. */
import test from 'ava';
import { followRules, stepsOf } from '../../../actors/legacy/tools/rules.js';
import { noteRules } from '../../../actors/legacy/views.js';
import { copyOf } from '../../../actors/toolkit/jobs/backlog.js';
import { JobState } from '../../../actors/toolkit/jobs/state.js';
import { LimitState } from '../../../actors/toolkit/limits/state.js';
import type { Machine, Steps, MachineContext } from '../../../actors/toolkit/link/machine.js';
import { emptyState } from '../../../actors/toolkit/link/sessions.js';
import { MapState } from '../../../actors/toolkit/map/state.js';
import type { View } from '../../../actors/groups/types/views.js';
import { chance, createRandom, integer, type SimulationRandom } from '../../../transport/simulation/random.js';
import { sweep } from '../../harness/tiers.js';
import { load, needing } from '../../system/processes/release.js';

/** In release 0.6.0 a machine knew both rules, and its turn said which of them hold. */
type OldMachine = Machine & { changeRules(turn: MachineContext<unknown>, sessions: Iterable<string>): void };

/** Draws the parts of operations from small sets, so that they often meet. */
function drawing(random: SimulationRandom) {
  const pick = <const Item>(...items: Item[]): Item => items[integer(random, 0, items.length - 1)] as Item;
  return {
    pick,
    key: () => pick('a', 'b', 'c', 'd'),
    small: () => integer(random, 0, 3),
    millis: () => pick(0, 50, 3000),
  };
}

type Operations = (draw: ReturnType<typeof drawing>, session: string, time: number) => unknown[][];

const ofMap: Operations = ({ pick, key, small, millis }, session, time) => {
  const given = pick({}, { maxEntries: 2 }, { maxEntries: 1, whenFull: 'evict' });
  return [
    ['set', key(), small(), millis(), pick(undefined, time + 500)],
    ['update', key(), small(), null, 0],
    ['add', key(), 1, millis()],
    ['delete', key()],
    ['bound', pick(given, { ...given, [`claim of ${session}`]: { given, since: time, isNew: true } })],
  ];
};

const ofLimits: Operations = ({ pick, key, small, millis }) => [
  ['take', 'api', key(), small(), 4, pick(100, 5000), 3],
  ['refund', 'api', key(), small()],
  ['lower', 'api', key(), small(), pick(100, 5000)],
  ['prolong', 'api', key(), 0, pick(100, 5000), millis()],
  ['reset', 'api', key()],
];

const ofQueue: Operations = ({ pick, key, small, millis }, _, time) => {
  const timing = { every: 1000, cron: '', timeZone: '' };
  const schedule = { ...timing, data: 'tick', terms: [0, 0, 1, 0], since: 0 };
  return [
    ['add', key(), 'data', small(), millis(), 2, 100, millis()],
    ['work', 1, small()],
    [pick('end', 'end', 'late'), key(), pick('done', 'threw', 'interrupted'), 'outcome', 0, 0, pick('', 'stack')],
    [pick('watch', 'remove', 'retry', 'get', 'cancel', 'discard'), key()],
    pick<unknown[]>(['list', ['waiting', 'running', 'failed'], 9, 1e6], ['counts'], ['settings'], ['back', 1, [], []]),
    [pick('pause', 'listen'), pick(true, false, false)],
    ['bound', pick({ maxCrashes: 2 }, { keep: 1 }, { 'repeat beat': schedule }, { 'repeat beat': undefined })],
    ['plan', 'beat', 0, time, time + millis(), timing],
  ];
};

const tools = [
  ['MapState', 'map', MapState, ofMap],
  ['LimitState', 'limits', LimitState, ofLimits],
  ['JobState', 'jobs', JobState, ofQueue],
] as const;

/** A machine's state. Under the old rules, a queue of release 0.6.0 had no extras. */
function savedBy(machine: Machine): unknown {
  const { head, rows, extras = copyOf() } = machine.save();
  return { head, rows: [...rows], extras, due: machine.due?.() };
}

for (const [name, folder, Present, operationsOf] of tools) {
  needing(test.serial, '0.6.0')(`${name} replays logs with changing rules as release 0.6.0 did`, async (t) => {
    const { [name]: Old } = await load<Record<typeof name, new () => OldMachine>>(
      '0.6.0',
      `toolkit/${folder}/state.js`,
    );
    for (let seed = 0; seed < (sweep([300], [20])[0] as number); seed++) {
      const random = createRandom(seed);
      const draw = drawing(random);
      const [old, state] = [new Old(), emptyState<Machine>(new Present())];
      const heard = { old: [] as unknown[], present: [] as unknown[] };
      let [time, isLegacy] = [1000, true];
      const turnOf = (into: unknown[]) => ({
        time,
        isLegacy,
        emit: undefined,
        notify: (...all: unknown[]) => into.push(all),
      });
      const atBoth = (act: (steps: Steps, turn: MachineContext<unknown>) => unknown): void => {
        heard.old.push(structuredClone(act(old, turnOf(heard.old))));
        heard.present.push(structuredClone(act(stepsOf(state), turnOf(heard.present))));
      };
      delete state.isUpToDate;
      for (const session of ['p', 'q', 'r']) state.sessions.set(session, 0);
      for (let step = 0; step < 200; step++) {
        time += draw.pick(0, 10, 400);
        const session = draw.pick('p', 'q', 'r');
        if (chance(random, 0.03)) {
          const view = {} as View;
          isLegacy = !isLegacy;
          noteRules(view, isLegacy ? '0.2.0' : 'current');
          old.changeRules(turnOf(heard.old), state.sessions.keys());
          followRules(state, view, () => turnOf(heard.present));
        } else if (chance(random, 0.08)) atBoth((steps, turn) => steps.drop?.(new Set([session]), turn));
        else {
          const op = draw.pick(...operationsOf(draw, session, time)) as never;
          atBoth((steps, turn) => steps.apply(op, session, turn));
        }
        atBoth((steps, turn) => steps.advance?.(turn));
      }
      t.deepEqual([heard.present, savedBy(state.machine)], [heard.old, savedBy(old)], `seed ${seed}`);
    }
  });
}
