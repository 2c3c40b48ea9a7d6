/**
 * Which seat a new voter takes (Q9). One with the name or the address of an earlier voter takes that one's seat, and any
 * other the first vacant one (`roster.ts`). So the proposer moves the seats that its joiners inherit to the front.
 */
import { incarnationOf, type Incarnation } from '../ids.js';
import { applyChange, Draft } from './config-change.js';
import { hasFolder, succeeds } from './configuration.js';
import type { Change, Config, Profile, Seat } from './configuration.js';
import { signalsOf, type Control } from './control.js';
import { hasEnded } from './fates.js';
import { isVoter, votersOf, votingIn } from './quorum.js';
import { rosterAfter, seatsOf } from './roster.js';

/** A domain may have admitted an incarnation that never learned of it. So an offer names so many of the latest too. */
const latestNamed = 8;

/** The earlier incarnations for which this voter votes, as far as they may have a seat. */
export function inheritedBy({ recovered, profile }: Control): readonly Incarnation[] {
  if (!recovered?.isOnDisk || !isVoter(profile) || profile.voters === 0) return [];
  const seated = new Set((recovered.config ? seatsOf(recovered.config) : []).map(({ id }) => incarnationOf(id)));
  return recovered.incarnations.filter((one, i, all) => seated.has(one) || i >= all.length - latestNamed);
}

/** True for a voter whose seat follows neither from its name nor from its address. */
function needsSeat(config: Config, joiner: Profile): boolean {
  return votersOf(config) > 0 && isVoter(joiner) && !seatsOf(config).some((seat) => succeeds(joiner, seat));
}

/** True if the seat that a joiner inherits is not vacant yet. If it joined now, it would take another. */
export function awaitsSeat(m: Control, config: Config, join: Change, going: ReadonlySet<Seat['id']>): boolean {
  const offer = join.kind === 'join' ? m.admission.offers.get(join.incarnation) : undefined;
  if (offer === undefined || !needsSeat(config, offer)) return false;
  return votingIn(config).some((node) => {
    if (!offer.inherits.includes(node.incarnation) || going.has(node.id) || node.id === m.id) return false;
    // the predecessor lives on if the joiner has a copy of its folder
    return signalsOf(m, node).heardAt <= offer.firstAt + m.options.timeout;
  });
}

/** The changes that give the joiners among `changes` their own seats. None if they get those anyway. */
export function seating(
  m: Control,
  config: Config,
  changes: readonly Change[],
  inheritanceOf: (joiner: Incarnation) => readonly Incarnation[] | undefined,
): readonly Change[] {
  if (!changes.some((change) => change.kind === 'join' && needsSeat(config, change))) return [];
  const draft = new Draft(config);
  for (const change of changes) applyChange(draft, change);
  const joiners = draft.nodes.filter((node) => node.joined === draft.number && needsSeat(config, node));
  const inherited = new Set(joiners.flatMap(({ incarnation }) => inheritanceOf(incarnation) ?? []));
  const seats = seatsOf(config);
  const own = seats.filter(({ id }) => inherited.has(incarnationOf(id)));
  // without folders, no process comes back for the seat of one that has ended
  const ended = joiners.some(hasFolder) ? [] : seats.filter(({ id }) => hasEnded(m, id));
  const vacant = () => JSON.stringify(rosterAfter(config, draft.nodes, [], draft.inherited)?.vacant);
  const otherwise = vacant();
  const named = [...own, ...ended]
    .map(({ id }): Change => ({ kind: 'seat', node: id }))
    .filter((change) => applyChange(draft, change));
  return vacant() === otherwise ? [] : named;
}
