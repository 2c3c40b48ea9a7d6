/** Limits with and without `durable` are in two groups. So a deploy that changes the option begins the counts anew. */
import { domain } from '../../index.js';
import type { Handle } from '../link/handle.js';
import type { ToolLink } from '../link/link.js';
import { onePerLink, replicaOf } from '../link/registry.js';
import type { LimitState } from './state.js';

/** A program may open a limit for each request or customer. So only this many names are checked. */
const namesMax = 100;

const checkedAt = onePerLink((_: ToolLink<LimitState>) => new Set<string>());

/** Warns, once for each name, if other processes may count under it in `otherGroup`. */
export function noteSwitch({ env, link, name, title }: Handle<LimitState>, otherGroup: string): void {
  const checked = checkedAt(link);
  if (checked.size >= namesMax || checked.has(name)) return;
  checked.add(name);
  const { groups, self } = domain(env.system);
  const others = groups.find((group) => group.name === otherGroup)?.members.filter((id) => id !== self) ?? [];
  if (others.length === 0 || replicaOf<LimitState>(env, otherGroup)?.limits.has(name) === false) return;
  env.warn(
    `durable ${name}`,
    `${others.join(', ')} hold rate limits with another 'durable' than ${title} has here. If they have that limit too, ` +
      'they count apart from this process, which has begun at zero; give all processes the same durable',
  );
}
