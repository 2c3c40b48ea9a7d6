/** The wait of voters that belong to two domains with writes, and what an operator does about it. */
import assert from 'node:assert/strict';
import { hostOf } from '../../../../actors/host/registry.js';
import { domain as domainOf, explain } from '../../../../actors/index.js';
import { kill } from './deeds.js';
import { hasWrites, type Incarnation } from './incarnation.js';
import { startNew, type Stage } from './stage.js';

/** The running members of the first domain and of the second. */
type TwoHistories = readonly [kept: readonly Incarnation[], other: readonly Incarnation[]];

/** The members of two domains, if a member of each holds writes and neither domain has a majority of the voters. */
export function twoHistoriesOn({ program: { voters }, incarnations }: Stage): TwoHistories | undefined {
  if (voters === undefined) return undefined;
  const idOf = ({ node }: Incarnation) => hostOf(node.system).incarnation.domain?.id;
  const members = incarnations.filter((one) => one.phase === 'up' && idOf(one) !== undefined);
  const [kept, other, third] = Map.groupBy(members, idOf).values();
  if (!kept || !other || third) return undefined;
  return [kept, other].every((each) => 2 * each.length <= voters && each.some(hasWrites)) ? [kept, other] : undefined;
}

/**
 * Stops the second domain, forces the first on if it still waits, and starts the stopped machines again. Returns the wait,
 * in words. Throws if `explain` does not tell of the second domain, or if the force fails.
 */
export async function chooseHistory(stage: Stage, [kept, other]: TwoHistories): Promise<string> {
  const { domain, ledger } = stage;
  for (const { log } of [...kept, ...other])
    if (log) assert.match(explain(log).waiting.join('\n'), /a quorum in this history or in another/);
  ledger.look();
  for (const incarnation of other) kill(stage, incarnation);
  await domain.advance(3000);
  const { system } = kept[0]!.node;
  // without a rival, a voter that has restarted may give the first domain its quorum
  if (!hostOf(system).incarnation.core?.quorate)
    await domain.until(domainOf(system).forceOn(kept.map(({ name }) => name)));
  startNew(stage, other.length);
  return `the wait of ${[...kept, ...other].map(({ label }) => label).join(' ')}`;
}
