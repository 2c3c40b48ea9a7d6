/**
 * The wait of excluded nodes whose domain has ended without them (J13). They cannot know whether its last members have
 * handed it on, so only an operator may let them go on. A run may force them on only if it has `quorum: 'majority'`, and
 * neither voters nor a directory.
 */
import assert from 'node:assert/strict';
import { domain as domainOf, explain } from '../../../actors/index.js';
import type { TestDomain } from '../../../actors/testkit/index.js';

type Domain = TestDomain<unknown>;

/** The ids that a process has had, one for each of its incarnations up to this one. */
function idsOf({ trace }: Domain, id: string): string[] {
  const ids = [id];
  for (const record of trace.toReversed()) if (record.e === 'reborn' && record.p === ids.at(-1)) ids.push(record.was);
  return ids;
}

/** True if the process of a node id no longer runs. */
export function hasEnded(domain: Domain, id: string): boolean {
  return !domain.nodes.some((node) => idsOf(domain, node.id).includes(id));
}

/**
 * The names of the running nodes that a domain has admitted, if the trace shows that each was excluded and that all members
 * of their lineage's last primary view have ended. Otherwise none.
 */
export function orphansIn(domain: Domain): string[] {
  const views = domain.trace.flatMap((one) => (one.e === 'view' && one.g === '$domain' && one.primary ? one : []));
  const running = new Set(domain.nodes.flatMap(({ id }) => idsOf(domain, id)));
  // a lineage that no running process was ever in has gone, and nobody waits for it
  const known = new Set(views.filter(({ m }) => m.some((id) => running.has(id))).map(({ dom }) => dom));
  const newest = views.findLast(({ dom }) => known.has(dom))?.dom;
  // a node that lags installs an earlier view later
  const lineage = views.filter(({ dom }) => dom === newest).toSorted((a, b) => a.k - b.k);
  const excluded = lineage.flatMap(({ left }) => left.flatMap(([id, cause]) => (cause === 'left' ? [] : id)));
  const admitted = domain.nodes
    .map(({ name, id }) => ({ name, ids: idsOf(domain, id) }))
    .filter(({ ids }) => views.some(({ m }) => ids.some((id) => m.includes(id))));
  const areExcluded = admitted.every(({ ids }) => ids.some((id) => excluded.includes(id)));
  return areExcluded && lineage.at(-1)?.m.every((id) => hasEnded(domain, id)) ? admitted.map(({ name }) => name) : [];
}

/**
 * Makes the call of `forceOn` that the wait of this actor's node advises. Returns the wait, in words. Throws if `explain`
 * or the call fails, unless the refusal asks for a later try.
 */
export async function forceOrphans(
  domain: Domain,
  name: string,
  actor: Parameters<typeof explain>[0],
): Promise<string> {
  const explanation = explain(actor).waiting.join('\n');
  const advice = /(?:forceOn\(\['(?<nodes>.+?)'\]\)|(?<member>\w+) is still in the domain).*missing: (?<missing>.*)/;
  const { nodes, member = name, missing = '' } = advice.exec(explanation)?.groups ?? {};
  const ended = (missing.match(/\w+#\d+/g) ?? []).filter((id) => hasEnded(domain, id));
  assert(ended.length > 0, `${name} names no missing node, or no way to force: ${explanation}`);
  const force = (names: string[]) => domain.until(domainOf(domain.node(member).system).forceOn(names));
  await force(nodes?.split("', '") ?? domain.nodes.map((node) => node.name))
    .catch((error: unknown) => {
      // a joiner cannot know whom the member hears, so its advice has no names, and the member's refusal gives them
      const heard = /those who can be heard are (.+?): name these/.exec(String(error))?.[1];
      if (nodes !== undefined || heard === undefined) throw error;
      return force(heard.split(', '));
    })
    .catch((error: unknown) => assert.match(String(error), /starts anew .* try again/));
  return `the wait for ${ended.join(' ')}`;
}
