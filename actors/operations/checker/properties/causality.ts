/**
 * Checks causal order through multicasts and point-to-point messages: Causal and Reliable Causal of Chockler, Keidar,
 * Vitenberg, ACM CSUR 33(4), 2001.
 */
import { omits, violate, type Finding } from '../finding.js';
import type { History, Multicast, Stay, TracedDelivery, TracedP2pMessage, TracedView } from '../history.js';
import { viewsIn } from '../history.js';

/**
 * CAUSAL: before a process delivers a multicast m, it delivers the causal and total multicasts that m follows. These
 * are the ones that m's sender had sent or delivered before it sent m, or of which point-to-point messages had told it.
 *
 * A hole in the past is as wrong as a past that comes later: what depends on a lost multicast must be lost with it. A
 * process is handed a point-to-point message only once it has delivered everything that the message follows, or has
 * installed a later view.
 */
export function causal(found: Finding, history: History): void {
  for (const { stays } of viewsIn(history)) {
    for (const stay of stays) if (!stay.covered && !stay.patched) checkPasts(found, stay);
  }
}

function checkPasts(found: Finding, stay: Stay): void {
  if (stay.deliveries.length === 0) return;
  const got = new Int32Array(stay.view.members.length);
  for (const delivery of stay.deliveries) {
    const { multicast } = delivery;
    const cause = causeIn(stay.view, multicast);
    if (cause === 0) continue;
    const own = multicast.stay?.rank ?? 0;
    const { past } = multicast;
    let has = cause > 1;
    let hole = got[own]! < cause - 1 ? own : -1;
    for (let rank = 0; past !== undefined && rank < past.length; rank++) {
      if (past[rank] === 0 || rank === own) continue;
      has = true;
      if (got[rank]! < past[rank]!) hole = rank;
    }
    if (has) found.held += 1;
    if (hole >= 0) tellHole(found, delivery, hole, got[hole]! + 1);
    if (cause > got[own]!) got[own] = cause;
  }
}

function tellHole(found: Finding, { record, stay, multicast }: TracedDelivery, rank: number, cause: number): void {
  if (omits(found)) return;
  const { what, send, later } = lacking(stay, rank, cause);
  const sentence = `${record.p} delivers ${record.id} ${what}, which its sender had before it`;
  violate(found, sentence, send, multicast.send, record, later);
}

type Ends = readonly [tell: TracedP2pMessage, told: TracedP2pMessage];

/** Reports a message whose reader lacks the multicast `cause` of a rank in a view or, with rank -1, the view itself. */
export function tellEarly(found: Finding, ends: Ends, stay: Stay, view: TracedView, rank: number, cause: number): void {
  if (omits(found)) return;
  const [tell, told] = ends;
  const p2pMessage = `${told.record.p} is handed letter ${told.record.n} of ${tell.record.p}`;
  if (rank < 0) {
    const sentence = `${p2pMessage} in view ${stay.view.id} of ${stay.record.g}, and it follows view ${view.id}`;
    return violate(found, sentence, stay.record, tell.record, told.record);
  }
  const { what, send, later } = lacking(stay, rank, cause);
  violate(found, `${p2pMessage} ${what}, which it follows`, send, tell.record, told.record, later);
}

/** Describes a multicast that a member lacks at some point. `later`: the member's delivery afterwards, if any. */
function lacking({ view, deliveries }: Stay, rank: number, cause: number) {
  const sender = view.stays.find((other) => other.rank === rank);
  const missing = sender?.transmitted.find((multicast) => multicast.cause === cause);
  const later = deliveries.find(({ multicast }) => multicast === missing)?.record;
  const name = missing?.id ?? `a multicast of ${view.members[rank] ?? 'another'}`;
  return { what: `${later ? 'before' : 'without'} ${name}`, send: missing?.send, later };
}

/** The multicast's place in its sender's causal stream of this view, 0 if it has none. */
export function causeIn(view: TracedView, multicast: Multicast): number {
  return multicast.cause > 0 && multicast.stay?.view === view ? multicast.cause : 0;
}
