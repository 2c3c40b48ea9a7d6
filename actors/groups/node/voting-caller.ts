/**
 * Warns of a process that only calls, but votes. A script that uses the servers' options becomes a voter: it may take
 * the vote of a server that is down, and a quorum or a restart may then depend on it. The library cannot tell it from a
 * web process that is meant to vote. So it keeps its vote, and the log names the remedy (Q11).
 */
import type { Config } from '../../../lib/membership/configuration.js';
import { confirmsDeaths, isVoter, votersOf } from '../../../lib/membership/quorum.js';
import type { Host } from '../host/host.js';

/** Logs once if this node only calls, and votes although no option says so. Call it with the first configuration. */
export function watchForVotingCaller(host: Host, config: Config): void {
  const { options, log, loop } = host;
  const { role } = host.members;
  const advice = adviceFor(options, config);
  if (advice === undefined) return;
  // a node with a name is probably meant to stay
  const level = options.isNamed ? 'info' : 'warn';
  const warn = (): void => {
    if (role.onlyCalls) log[level](`this process only calls (replica: false), but is a voter, ${advice}`);
  };
  role.onFirstCall = () => loop.beforeSend(warn);
  warn();
}

/**
 * The harm of this node's vote, and the remedy. None if the vote is wanted, or if the operating system will confirm the
 * node's death.
 */
function adviceFor(options: Host['options'], config: Config): string | undefined {
  if (options.isScript || confirmsDeaths(config) || (options.statesWeight && isVoter(options))) return undefined;
  const remedy = 'script: true. If it is meant to vote, give it weights: 1';
  if (options.voters === 0 && votersOf(config) === 0) {
    return (
      'as is every node of a domain without the option voters. The servers may wait for it after its end. ' +
      `If it is a script, give all nodes voters, and give it ${remedy}`
    );
  }
  if (!isVoter(options)) return undefined;
  return `and may take the vote of a server that is down. If it is a script, give it ${remedy}`;
}
