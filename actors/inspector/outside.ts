/**
 * Observes a domain from outside: it reads the multicast packets, and polls the nodes for their state. The process does
 * not join and does not count in a quorum. So it also works on a domain without a quorum, and has no influence on it.
 * See `lib/looking/onlooker.ts`.
 */
import { type NodeId, incarnationOf } from '../../lib/ids.js';
import type { Hearing } from '../../lib/looking/inspect.js';
import { shownKeptFor } from '../../lib/limits.js';
import { type Onlooker, shownBy, summariesBy } from '../../lib/looking/onlooker.js';
import { readSummaries } from '../host/summaries.js';
import type { GroupsOptions } from '../types/options.js';
import { type Lookout, openLookout } from './lookout.js';
import type { Told, Vantage } from './vantage.js';

/** A domain that is observed from outside. */
export interface Outside extends Pick<Lookout, 'operator' | 'opened' | 'close'> {
  readonly vantage: Vantage;
  /** True if any node was heard, even if it does not answer. */
  readonly isHeard: () => boolean;
}

/** Starts to observe a domain. Uses only the options for its address and its protection. Throws {@link InvalidOption}. */
export function lookFromOutside(given: GroupsOptions): Outside {
  let told: Told | undefined;
  const { onlooker, operator, phase, now, opened, close } = openLookout(given, {
    packet: (bytes) => told?.packet(bytes),
    state: (state) => told?.state(state),
  });
  const vantage: Vantage = {
    id: `${onlooker.options.name} (outside)`,
    node: '' as NodeId,
    domain: onlooker.options.domain,
    get phase() {
      return onlooker.refusal === null ? phase() : 'refused';
    },
    lag: 0,
    unstableBytes: 0,
    get lack() {
      return onlooker.refusal ?? lackIn(onlooker, now());
    },
    installed: [],
    get hearing() {
      return hearingOf(onlooker, now());
    },
    departures: onlooker.departed,
    get waits() {
      return shownBy(onlooker, now()).flatMap(({ id, members }) => members.map((member) => ({ ...member, node: id })));
    },
    own: () => null,
    summaries(groups) {
      const byNode = summariesBy(onlooker, now()).map(readSummaries);
      return groups.map((group) => byNode.find((each) => each.has(group))?.get(group) ?? []);
    },
    matrix: () => null,
    operator: () => operator,
    look(to) {
      told = to;
      if (onlooker.state !== null) to.state(onlooker.state);
      return () => (told = undefined);
    },
  };
  return { vantage, operator, opened, isHeard: () => onlooker.nodes.size > 0, close };
}

/** Null if any node says that the domain has a quorum. */
function lackIn(onlooker: Onlooker, now: number): string | null {
  const shown = shownBy(onlooker, now);
  if (onlooker.state === null || shown.some(({ lack }) => lack === '')) return null;
  return shown[0] === undefined ? 'no node answers any more' : `${shown[0].id}: ${shown[0].lack}`;
}

function hearingOf(onlooker: Onlooker, now: number): readonly Hearing[] {
  const suspected = new Set(shownBy(onlooker, now).flatMap((shown) => shown.suspected));
  return (onlooker.state?.nodes ?? []).map(({ id }) => {
    const node = onlooker.nodes.get(incarnationOf(id));
    const silence = node === undefined ? null : Math.max(0, now - node.heardAt);
    // the nodes that suspected it may have gone silent too
    const isSilent = silence !== null && silence > shownKeptFor;
    return { id, suspected: isSilent || suspected.has(id), silence, lag: node?.lag ?? 0 };
  });
}
