/**
 * The goodbye: the last message of a process that stops in good order while its domain still names it.
 *
 * It tells one other node, the *heir*, that the process has ended (J14). A voter without a folder also hands its
 * acceptor state over (Q8), as a folder would go to the next process. So an orderly restart costs no vote. There is one
 * heir, and the process votes no more: no seat ever has two acceptors. A lost goodbye is like a crash.
 */
import { incarnationOf, type Millis } from '../ids.js';
import { hasFolder } from './configuration.js';
import { unicast, type Control } from './control.js';
import { noteEnd } from './fates.js';
import type { ControlMessageOf } from './messages.js';
import { end } from './phase.js';
import { votersOf, votingIn } from './quorum.js';
import { presenceOf } from './restart/presence.js';
import { knownConfig, takeVotes } from './restart/votes.js';
import { namedIn } from './roster.js';

/** Completes a graceful leave. */
export function endWithGoodbye(m: Control): void {
  const config = knownConfig(m);
  if (config !== null && m.options.lineage === undefined) {
    const own = [...(m.recovered?.incarnations ?? []), m.options.incarnation];
    const incarnations = own.filter((one) => namedIn(config).some(({ id }) => incarnationOf(id) === one));
    const heir = votingIn(config).find((node) => !own.includes(node.incarnation) && !m.suspects.has(node.id));
    const said = { domain: config.id, number: config.number, ...presenceOf(m, config), incarnations };
    if (heir !== undefined && incarnations.length > 0) unicast(m, heir, { kind: 'goodbye', ...said }, true);
  }
  end(m, { kind: 'left' });
}

/** Takes in a goodbye, as the heir. */
export function onGoodbye(m: Control, goodbye: ControlMessageOf<'goodbye'>, now: Millis): void {
  const { domain, number, who, incarnations, accepted } = goodbye;
  const config = knownConfig(m);
  if (config?.id !== domain || (accepted !== null && accepted.configChange.number !== number + 1)) return;
  const ended = namedIn(config).filter(({ id }) => incarnations.includes(incarnationOf(id)));
  for (const { id } of ended) noteEnd(m, config, id, now);
  // a node that lags could not keep the promises that were made in a later configuration
  if (!hasFolder(who) && votersOf(config) > 0 && number <= config.number) takeVotes(m, config, goodbye, now);
}
