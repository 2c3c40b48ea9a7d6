/**
 * Q11: a script with the servers' options becomes a voter, and may take the seat or the folder of a server that is down.
 * Nothing tells it from a web process that is meant to vote. So it keeps its vote, and is told the remedy.
 */
import type { Host } from '../host/host.js';

/** Logs once if this node only calls, and votes although no option says so. Call it when the transport has opened. */
export function watchForVotingCaller(host: Host): void {
  if (!host.options.votesByDefault) return;
  host.role.onFirstCall = () => host.loop.beforeSend(() => warnOfVote(host));
  warnOfVote(host);
}

function warnOfVote({ role, log, options }: Host): void {
  if (!role.onlyCalls) return;
  // a node with a name is probably meant to stay
  log[options.isNamed ? 'info' : 'warn'](
    'this process only calls (replica: false), but is a voter, and may take the vote of a server that is down. ' +
      'If it is a script, give it weights: 0 and no directory. If it is meant to vote, give it weights: 1',
  );
}
