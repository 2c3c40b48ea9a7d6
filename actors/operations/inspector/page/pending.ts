/** The tables of pending timers and unconfirmed sends. */
import { isOverdue, spellDue } from '../../../../lib/inspection/due.js';
import type { GroupSeen } from '../format.js';
import { byId, el, fill, noteRow, tableRow } from './dom.js';
import { whole } from './spelling.js';

/** Shows both tables. The panel appears with the first timer or send, and then stays, so that the page does not jump. */
export function showPending(groups: readonly GroupSeen[]): void {
  const [timers, sends] = [groups.flatMap(timerRows), groups.flatMap(sendRows)];
  if (timers.length + sends.length > 0) byId('pending-panel').hidden = false;
  fill(byId('timers'), timers.length > 0 ? timers : [noteRow(4, 'No timer is pending.')]);
  fill(byId('sends'), sends.length > 0 ? sends : [noteRow(5, 'All sends are confirmed.')]);
}

function timerRows({ name, timers }: GroupSeen): HTMLElement[] {
  if (!timers) return [];
  const next = el('td', { class: isOverdue(timers.nextIn) ? 'bad' : null }, spellDue(timers.nextIn));
  return [tableRow(nameCell(name), timers.count, timers.bytes, next)];
}

function sendRows({ name, sends = [], targetsOmitted = 0 }: GroupSeen): HTMLElement[] {
  const rows = sends.map(({ target, count, bytes, why }) => {
    const state = el('td', { class: why === undefined ? 'soft' : 'bad' }, why ?? 'under way');
    return tableRow(nameCell(name), nameCell(target), count, bytes, state);
  });
  return targetsOmitted > 0 ? [...rows, noteRow(5, `${whole(targetsOmitted)} more targets of ${name}`)] : rows;
}

const nameCell = (name: string): HTMLElement => el('td', { class: 'name' }, name);
