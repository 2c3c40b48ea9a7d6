/** The core and the checker of this library, as the simulator takes them. */
import { gauge } from '../../../lib/inspection/inspect.js';
import { describePacket } from '../../harness/packets.js';
import { type Node, createNode, nextTick, ready, step } from '../../../lib/node/node.js';
import { check } from '../../../actors/operations/checker/check.js';
import type { DomainRecord } from './chains.js';
import type { Core } from './core.js';
import type { Checker } from './run.js';

function lastState({ membership: { config } }: Node): DomainRecord | null {
  return config && { dom: config.id, k: config.number, m: config.nodes.map(({ id }) => id) };
}

export const libraryCore: Core = { createNode, step, ready, nextTick, gauge, describePacket, lastState };

/** Records shown with a violation; one multicast has as many as there are members. */
const eventsMax = 12;

export const libraryChecker: Checker = (records, ending) => {
  const { violations, antecedents } = check(records, ending);
  return {
    antecedents,
    violations: violations.map(({ property, sentence, events }) => ({
      property,
      detail: [sentence, ...events.slice(0, eventsMax).map((event) => `    ${JSON.stringify(event)}`)].join('\n'),
    })),
  };
};
