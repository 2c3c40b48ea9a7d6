/**
 * `nact-groups force`: lets a domain go on without what it waits for. It works from outside, as `watch` does: it asks
 * all nodes how things stand, shows what would be given up, and then gives one node the order.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pollEvery } from '../../../lib/limits.js';
import { giveOrder, hearsNode, planOf, progressOf, versionFault } from '../../../lib/inspection/operator.js';
import { type Situation, orderHoldsFor } from '../../../lib/inspection/force-orders.js';
import { ObserverRunner } from '../inspector/observer-runner.js';
import { confirm } from './confirming.js';
import { lossesIn, planText, situationText, waitsIn } from './force-text.js';
import { type NodeFlags, outsideOptions } from './node-flags.js';
import { printEvent } from './output.js';

/** Options of the command. */
export interface ForceCommand extends NodeFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  /** In seconds. */
  readonly wait: number;
}

/** After the first node, the others get this long to answer, in milliseconds: three rounds of polls. */
const gatherMillis = 3 * pollEvery;
/** Time between two polls of the answers, in milliseconds. */
const pollMillis = 25;

/** Forces the domain on with the nodes `named`, or with those that wait. Throws if the domain does not go on. */
export async function runForce(named: readonly string[], options: ForceCommand): Promise<void> {
  const { domain, json, dryRun, yes } = options;
  const runner = new ObserverRunner(outsideOptions(options), { isOperator: true });
  try {
    await runner.opened;
    await until(
      runner,
      options.wait * 1000,
      () => hearsNode(runner.observer) || versionFault(runner.observer, runner.now()) !== null,
    );
    if (hearsNode(runner.observer)) await sleep(gatherMillis);
    const target = choose(runner, named);
    const { id, place, nodes, missing, lost } = target;
    const plan = { node: id, place, nodes, missing, lost, waits: waitsIn(target), givenUp: lossesIn(target) };
    printEvent(json, planText(target), { event: 'plan', domain, ...plan });
    if (dryRun) return;
    if (!yes) {
      await confirm('To give this up, type the name of the domain', domain, `domain '${domain}' is not forced on`);
      // a quorum may have come back elsewhere while the operator was reading
      choose(runner, nodes);
    }
    const { nodes: going } = await order(runner, target, options.wait * 1000);
    printEvent(json, `Domain '${domain}' goes on with ${going.join(', ')}.`, { event: 'forced', domain, nodes: going });
  } finally {
    await runner.close();
  }
}

/** Waits until a condition holds, or until the time is over. */
async function until({ now }: ObserverRunner, millis: number, holds: () => boolean): Promise<void> {
  const end = now() + millis;
  while (!holds() && now() < end) await sleep(pollMillis);
}

function choose({ observer, now }: ObserverRunner, named: readonly string[]): Situation {
  const plan = planOf(observer, named, now());
  if (!plan.ok) throw new Error(`domain '${observer.options.domain}' is not forced on: ${plan.why}`);
  return plan.target;
}

/** Gives the order, and waits until the domain goes on. Throws if it does not. */
async function order(runner: ObserverRunner, target: Situation, millis: number): Promise<Situation> {
  const { observer, now } = runner;
  const notForced = `domain '${observer.options.domain}' is not forced on`;
  if (!giveOrder(observer, target, now())) throw new Error(`${notForced}: ${target.id} does not answer any more`);
  const poll = () => progressOf(observer, target, now());
  // the command does not give up while its order may still take effect
  await until(runner, Math.max(millis, orderHoldsFor), () => ['going', 'refused'].includes(poll().kind));
  const progress = poll();
  if (progress.kind === 'refused') throw new Error(`${notForced}: ${target.id} refuses: ${progress.why}`);
  if (progress.kind === 'taken')
    throw new Error(`the order was taken, but not all nodes go on yet: ${situationText(progress.situation)}`);
  if (progress.kind === 'unanswered')
    throw new Error(`${target.id} has not answered the order, and may have taken it: look again with --dry-run`);
  return progress.situation;
}
