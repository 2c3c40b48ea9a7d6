/** Warnings about set-ups that work, but may lose writes one day. */
import type { Config } from '../../../lib/membership/configuration.js';
import { votingIn, votersOf } from '../../../lib/membership/quorum.js';
import type { Host } from '../host/host.js';
import { watchForVotingCaller } from './voting-caller.js';

/** Looks at a new configuration of the domain. `before` is the last one, if this process has had one. */
export function warnOfSetup(host: Host, config: Config, before: Config | undefined): void {
  if (before === undefined) watchForVotingCaller(host, config);
  if (config.nodes !== before?.nodes) warnOfVoters(host, config, before);
}

/** Says which number of voters is in force, and whether this node's number and the domain's size fit it. */
function warnOfVoters({ options, log }: Host, config: Config, before: Config | undefined): void {
  const voters = votersOf(config);
  if (voters === 0) return;
  const isNew = before === undefined || votersOf(before) !== voters;
  if (isNew && options.voters > 0 && options.voters !== voters)
    log.warn(
      `this node has voters: ${options.voters}, and ${voters} is in force until all voters have the same number`,
    );
  else if (isNew) log.info(`the domain has ${voters} voters`);
  const count = votingIn(config).length;
  if (count <= voters || (!isNew && count <= votingIn(before).length)) return;
  log.warn(
    `${count} nodes vote, and the option voters says ${voters}. If that stays so, a restart during a cut can begin a ` +
      'second history. Raise voters, or give the further nodes weights: 0',
  );
}
