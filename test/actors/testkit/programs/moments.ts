/** The steps of a join, as the nodes of a test show them. At each step a death or a pause can lose something else. */
import type { Host } from '../../../../actors/groups/host/host.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { Incarnation } from './incarnation.js';
import type { Moment } from './program.js';

/** True if the joiner has reached this step. */
export function hasReached(moment: Moment, joiner: Incarnation, others: readonly Incarnation[]): boolean {
  const host = hostOf(joiner.node.system);
  const { core, domain, id } = host.incarnation;
  if (host.life.phase !== 'running') return moment === 'started' || host.life.phase !== 'opening';
  const phase = core?.membership.phase;
  const elsewhere = others.map(({ node }) => hostOf(node.system));
  switch (moment) {
    case 'started':
      return true;
    case 'discovering':
      return phase !== undefined;
    case 'offered':
      return domain !== undefined || (phase?.kind === 'joining' && phase.offers > 0);
    case 'let in':
      return domain !== undefined || elsewhere.some((other) => isIn(other, id));
    case 'in view':
      return memberOf(host)?.stream.view !== undefined || elsewhere.some((other) => isInView(other, id));
    case 'receiving':
      return memberOf(host)?.replica.arrival.incoming !== undefined || memberOf(host)?.phase.replica === 'usable';
    case 'in':
      return memberOf(host)?.phase.replica === 'usable';
  }
}

function memberOf({ members }: Host) {
  return [...members.values()][0];
}

function isIn({ incarnation }: Host, id: string): boolean {
  return incarnation.domain?.nodes.some((node) => node.id === id) === true;
}

function isInView(host: Host, id: string): boolean {
  return memberOf(host)?.stream.view?.members.some((member) => member.id === id) === true;
}
