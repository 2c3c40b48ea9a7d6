/**
 * Observes a domain from outside: it reads the multicast packets, and polls the nodes for their state. The process does
 * not join and does not count in a quorum. So it also works on a domain without a quorum, and has no influence on it.
 * See `lib/inspection/observer.ts`.
 */
import { type NodeId, incarnationOf } from '../../../lib/ids.js';
import { versionFault } from '../../../lib/inspection/operator.js';
import type { Hearing } from '../../../lib/inspection/inspect.js';
import { shownKeptFor } from '../../../lib/limits.js';
import { type Observer, shownBy, summariesBy } from '../../../lib/inspection/observer.js';
import { sumOfReports } from '../../groups/host/reports/shard-reports.js';
import { readSummaries } from '../../groups/host/reports/summaries.js';
import type { GroupsOptions } from '../../groups/types/options.js';
import { ObserverRunner } from './observer-runner.js';
import type { Vantage } from './vantage.js';
import { isAllShards } from '../../../lib/shard-names.js';

/** Starts to observe a domain. Uses only the options for its address and its protection. Throws {@link InvalidOption}. */
export function lookFromOutside(given: GroupsOptions): ObserverRunner & { readonly vantage: Vantage } {
  const runner = new ObserverRunner(given);
  const { observer, operator, now } = runner;
  const refusal = (): string | null => observer.refusal ?? versionFault(observer, now());
  const vantage: Vantage = {
    id: () => `${observer.options.name} (outside)`,
    node: () => '' as NodeId,
    domain: observer.options.domain,
    phase: () => (refusal() === null ? runner.phase : 'refused'),
    load: () => ({ unstableBytes: 0, lag: 0 }),
    component: () => undefined,
    lack: () => refusal() ?? lackIn(observer, now()),
    installed: () => [],
    hearing: () => hearingOf(observer, now()),
    departures: () => observer.departed,
    waits: () =>
      shownBy(observer, now()).flatMap(({ id, members }) => members.map((member) => ({ ...member, node: id }))),
    own: () => null,
    states() {
      const byNode = summariesBy(observer, now()).map(readSummaries);
      return (group) => {
        const said = byNode.flatMap((each) => each.get(group) ?? []);
        const reports = said.flatMap(({ pending }) => pending ?? []);
        return {
          tables: said.find(({ tables }) => tables.length > 0)?.tables ?? [],
          overview: said.find(({ overview }) => overview)?.overview,
          pending: isAllShards(group) ? sumOfReports(reports) : (reports.find(({ isRelay }) => isRelay) ?? reports[0]),
        };
      };
    },
    matrix: () => null,
    operator: () => operator,
    look(to) {
      runner.told = to;
      if (observer.config !== null) to.state(observer.config);
      return () => (runner.told = undefined);
    },
  };
  return Object.assign(runner, { vantage });
}

/** Null if any node says that the domain has a quorum. */
function lackIn(observer: Observer, now: number): string | null {
  const shown = shownBy(observer, now);
  if (observer.config === null || shown.some(({ lack }) => lack === '')) return null;
  return shown[0] === undefined ? 'no node answers any more' : `${shown[0].id}: ${shown[0].lack}`;
}

function hearingOf(observer: Observer, now: number): readonly Hearing[] {
  const suspected = new Set(shownBy(observer, now).flatMap((shown) => shown.suspected));
  return (observer.config?.nodes ?? []).map(({ id }) => {
    const node = observer.nodes.get(incarnationOf(id));
    const silence = node === undefined ? null : Math.max(0, now - node.heardAt);
    // the nodes that suspected it may have gone silent too
    const isSilent = silence !== null && silence > shownKeptFor;
    return { id, suspected: isSilent || suspected.has(id), silence, lag: node?.lag ?? 0 };
  });
}
