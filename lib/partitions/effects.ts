/** During a partition a node runs a second core for its minority component. This merges the effects of both. */
import type { Effect } from '../events.js';
import type { Node } from '../state/node.js';

/** What a component says of itself as a domain. The runner knows only the real one. */
const inward = new Set<Effect['kind']>(['domain', 'joined', 'tether', 'look', 'restart', 'left']);

/** Adds the effects of one core to the node's. Holds back the end of the node's incarnation, which comes last (X6). */
export function takeEffects(node: Node, core: Node, effects: readonly Effect[], all: Effect[]): void {
  for (const effect of effects) {
    if (core !== node) {
      if (!inward.has(effect.kind)) all.push(marked(core, effect));
    } else if (effect.kind === 'restart' || effect.kind === 'left') node.partition.end = effect;
    // the runner writes votes before it does anything else
    else if (effect.kind === 'votes') all.splice(0, all[0]?.kind === 'votes' ? 1 : 0, effect);
    else all.push(effect);
  }
}

/** Says in log lines and in the trace which component they are about. */
function marked({ domain }: Node, effect: Effect): Effect {
  const component = domain?.id ?? '';
  if (effect.kind === 'trace') return { ...effect, record: { ...effect.record, side: component } };
  if (effect.kind !== 'log') return effect;
  return {
    ...effect,
    message: `at this side of the cut: ${effect.message}`,
    fields: { ...effect.fields, ...(component && { side: component }) },
  };
}
