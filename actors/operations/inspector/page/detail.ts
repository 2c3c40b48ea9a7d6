/**
 * The details of one multicast: which members have it, who lacks it, where it was delivered, and its position in the
 * order.
 */
import { el, tableRow } from './dom.js';
import { type PageHistory, type DrawnMulticast, nameOf } from './history.js';
import { spellTime } from './layout.js';

/** The details as an element. `isTrace` is true for traces, which have the deliveries of all processes. */
export function detailOf(history: PageHistory, multicast: DrawnMulticast, isTrace: boolean): HTMLElement {
  const { id, strength, view, failed } = multicast;
  const where = view === null ? 'not sent in a view yet' : `sent in view ${view}`;
  const region = { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Members that have it' };
  return el(
    'div',
    { class: 'card' },
    el('h3', {}, id),
    el('p', {}, `${strength}, by ${nameOf(multicast.sender)}, ${where}. ${placeOf(multicast)}`),
    el('p', { class: failed === null ? '' : 'bad' }, stateOf(history, multicast)),
    el('div', region, tableOf(history, multicast, isTrace)),
  );
}

/** Its position in the total order, if any process reported one. */
function placeOf({ delivered, strength }: DrawnMulticast): string {
  const positions = new Set([...delivered.values()].flatMap(({ pos }) => pos ?? []));
  if (positions.size === 0) return /total|barrier/.test(strength) ? 'Its position in the order is not known here.' : '';
  if (positions.size === 1) return `Position in the order: ${[...positions].join()}.`;
  return `Members delivered it at different positions: ${[...positions].join(', ')}.`;
}

function stateOf(history: PageHistory, multicast: DrawnMulticast): string {
  if (multicast.failed !== null) return `Never sent: ${multicast.failed}.`;
  if (multicast.stable !== null) {
    return `Stable ${spellTime(multicast.stable - multicast.began)} after it was sent: all members have it.`;
  }
  if (history.isSettled(multicast)) return 'Its view has ended: all members that went on to the next view have it.';
  const lack = history.lacking(multicast).map(nameOf);
  return `Not stable: ${lack.join(', ') || 'some members'} may not have it yet.`;
}

function tableOf(history: PageHistory, multicast: DrawnMulticast, isTrace: boolean): HTMLElement {
  const { sender, delivered, received, began } = multicast;
  const view = history.viewOf(multicast);
  const ids = [...new Set([...(view?.members ?? [sender]), ...delivered.keys(), ...received.keys()])];
  const after = (t: number | undefined): string => (t === undefined ? '' : `+${spellTime(t - began)}`);
  const head = ['Member', 'Has it', 'Delivered', 'Position'].map((text) => el('th', { scope: 'col' }, text));
  const rows = ids.map((id) => {
    const delivery = delivered.get(id);
    const has = id === sender ? 'sent' : after(received.get(id)) || (delivery ? after(delivery.t) : '—');
    const given = delivery ? after(delivery.t) : isTrace ? 'no' : 'unknown';
    return tableRow(el('th', { scope: 'row' }, nameOf(id)), has, given, String(delivery?.pos ?? ''));
  });
  return el('table', {}, el('thead', {}, el('tr', {}, ...head)), el('tbody', {}, ...rows));
}
