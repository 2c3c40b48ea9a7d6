/**
 * Observes a domain from outside: it hears the packets to all nodes, and asks the nodes for their state. No node has to
 * admit this process, and it does not count in a quorum. So it can observe a domain without a quorum, and has no
 * influence on it. See `lib/looking/onlooker.ts`.
 */
import { type NodeId, incarnationOf } from '../../lib/ids.js';
import type { Hearing } from '../../lib/looking/inspect.js';
import { shownKeptFor } from '../../lib/limits.js';
import { type Onlooker, shownBy, summariesBy } from '../../lib/looking/onlooker.js';
import { readSummaries } from '../host/summaries.js';
import type { Operator } from '../operating/operator.js';
import type { GroupsOptions } from '../types/options.js';
import type { MemberWaits } from './format.js';
import { openLookout } from './lookout.js';
import type { Told, Vantage } from './vantage.js';

/** A domain that is observed from outside. */
export interface Outside {
  readonly vantage: Vantage;
  /** Asks the nodes to read or change data. */
  readonly operator: Operator;
  /** Resolves when the transport is open. Rejects if it cannot be opened, as `ready` does. */
  readonly opened: Promise<void>;
  /** True if any node was heard, even if it does not answer. */
  readonly isHeard: () => boolean;
  readonly close: () => Promise<void>;
}

/**
 * Starts to observe a domain. Uses only the options for its address and its protection. Throws {@link InvalidOption}.
 */
export function lookFromOutside(given: GroupsOptions): Outside {
  let told: Told | undefined;
  const { onlooker, operator, phase, now, opened, close } = openLookout(given, {
    packet: (bytes) => told?.packet(bytes),
    state: (state) => told?.state(state),
  });
  return {
    vantage: vantageOn(onlooker, {
      id: `${onlooker.options.name} (outside)`,
      phase: () => (onlooker.refusal === null ? phase() : 'refused'),
      now,
      operator: () => operator,
      look(to) {
        told = to;
        if (onlooker.state !== null) to.state(onlooker.state);
        return () => (told = undefined);
      },
    }),
    operator,
    opened,
    isHeard: () => onlooker.nodes.size > 0,
    close,
  };
}

interface Place {
  readonly id: string;
  readonly phase: () => Vantage['phase'];
  readonly now: () => number;
  readonly operator: Vantage['operator'];
  readonly look: Vantage['look'];
}

/** The id of this process in records: empty, as it is not a node. */
const nobody = '' as NodeId;

function vantageOn(onlooker: Onlooker, { id, phase, now, operator, look }: Place): Vantage {
  return {
    id,
    node: nobody,
    domain: onlooker.options.domain,
    get phase() {
      return phase();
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
      return waitsIn(onlooker, now());
    },
    own: () => null,
    summaries(groups) {
      const byNode = summariesBy(onlooker, now()).map(readSummaries);
      return groups.map((group) => byNode.find((each) => each.has(group))?.get(group) ?? []);
    },
    matrix: () => null,
    operator,
    look,
  };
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

function waitsIn(onlooker: Onlooker, now: number): readonly MemberWaits[] {
  return shownBy(onlooker, now).flatMap(({ id, members }) => members.map((member) => ({ ...member, node: id })));
}
