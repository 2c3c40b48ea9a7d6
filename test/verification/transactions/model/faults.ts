/** New terms: after the loss of a coordinator, and after a restore. */
import { Coordinator } from './coordinator.js';
import { openVisits } from './participant.js';
import { announce } from './root.js';
import { merged, type Rows, type State, termOn } from './state.js';
import type { Faults } from './world.js';

/** Counts a fault. */
export function spend(state: State, fault: keyof Faults): void {
  state.faults = { ...state.faults, [fault]: (state.faults[fault] ?? 0) - 1 };
}

/** A new term begins on these rows, and gets the open requests again. */
export function replace(self: Coordinator, rows: Rows, fault: 'crashes' | 'depositions'): void {
  const { state, term } = self;
  spend(state, fault);
  for (const open of [...openVisits(term), ...term.outbox.flatMap(({ request }) => request ?? [])]) self.send(open);
  takeOver(self, term.at, rows);
  if (fault === 'depositions') state.terms.push({ ...term, isDeposed: true, outbox: [], awaited: [] });
}

/** Pins a log. After the last one the backup is restored, and the calls that it lacks are made again. */
export function pin(self: Coordinator): void {
  const { script, state, term } = self;
  state.pins = merged(state.pins ?? {}, { [term.at]: term.confirmed });
  const pins = Object.entries(state.pins);
  if (pins.length < script.objects.length) return;
  Object.assign(state, { terms: [], network: [], begun: {}, waiting: {}, results: {}, pins: undefined });
  for (const [at, rows] of pins) takeOver(self, at, rows);
}

function takeOver({ script, state }: Coordinator, at: string, rows: Rows): void {
  const next = new Coordinator(script, state, termOn(at, rows));
  state.terms[script.objects.indexOf(at)] = next.term;
  if (rows.lock && script.has('a term inherits locks')) next.term.holder = next.claim(rows.lock, false).attempt;
  if (!script.has('a term announces decisions')) return;
  for (const [attempt, tips] of Object.entries(rows.decisions)) announce(next, attempt, tips);
}
