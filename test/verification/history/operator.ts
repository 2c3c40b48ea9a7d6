/** The calls of `forceOn` that an operator tries when a domain waits for good. */
import { firstValueFrom } from 'rxjs';
import { domain } from '../../../actors/index.js';
import type { TestNode } from '../../../actors/testkit/index.js';

/** The names to force on at a node that explains its wait so; undefined if the explanation suggests none. */
type Remedy = (explanation: string, node: TestNode<void>) => Promise<string[] | undefined>;

/** The call that `explain` spells out. */
const advised: Remedy = async (explanation) => /forceOn\(\['(.*?)'\]\)/.exec(explanation)?.[1]?.split("', '");

/** The nodes that a wedged one still hears, as the manual says. Between two histories with writes, `explain` advises none. */
const stillHeard: Remedy = async (explanation, { system }) => {
  const waits = [...explanation.matchAll(/a quorum: these cannot be heard: ([^"]*)/g)];
  const missing = waits.flatMap(([, ids = '']) => ids.split(', '));
  if (missing.length === 0) return undefined;
  const { nodes } = await firstValueFrom(domain(system).views);
  return nodes.filter(({ id }) => !missing.includes(id)).map(({ name }) => name);
};

/** In the order in which the operator tries them. */
export const remedies: readonly Remedy[] = [advised, stillHeard];
