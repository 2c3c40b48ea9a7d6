/**
 * A *guest* is a process that only calls, such as a script, among stated voters. It has the servers' options, but it must
 * take neither a seat nor the votes in their directory. So it has the weight 0, and leaves its folder unused.
 */
import { fillAllSeats } from '../../lib/membership/quorum.js';
import type { Host } from '../host/host.js';
import { restart } from './restart.js';

/** A guest that runs for so many milliseconds may be meant as a voter. */
const patienceMillis = 10_000;

/** Makes a guest of a node that only calls. Call it before the first core starts. */
export function chooseRole(host: Host): void {
  const { options, role, disk, log } = host;
  if (!options.votesByDefault) return;
  role.onFirstCall = () => host.loop.beforeSend(() => warnOfVote(host));
  if (!role.onlyCalls || !options.mayBeGuest) return warnOfVote(host);
  host.runtime.after(patienceMillis, () => warnOfFewVoters(host), 'background');
  log.info('this process only calls (replica: false), so it has no vote; to make it a voter, give it weights: 1');
  [host.disk, host.spareDisk] = [undefined, disk];
  role.promote = (group) => {
    role.promote = undefined;
    [host.disk, host.spareDisk] = [disk, undefined];
    const why = `it holds '${group}' now, and so needs a vote; to vote from the start, give it weights: 1`;
    // an incarnation never changes its weight
    host.loop.beforeSend(() => host.phase === 'running' && restart(host, why));
  };
}

function warnOfVote({ role, log, options }: Host): void {
  if (!role.onlyCalls) return;
  log[options.mayBeGuest ? 'warn' : 'info'](
    'this process only calls (replica: false), but has started as a voter. If it is a script, give it weights: 0 and no ' +
      'directory. If it is meant to vote, give it weights: 1',
  );
}

function warnOfFewVoters({ role, phase, domain, options, log }: Host): void {
  if (!role.isGuest || phase !== 'running' || fillAllSeats(domain.value?.nodes ?? [], options.voters)) return;
  log.warn(
    'too few voters run, and this process has no vote, since it only calls (replica: false). ' +
      `If it is meant as one of the ${options.voters} voters, give it weights: 1`,
  );
}
