/** Shows and switches versions, for a program or an operator. */
import { isGone, isSettled } from '../../../lib/member-phase.js';
import type { Versions } from '../types/versions.js';
import { InvalidOption, NotAMember } from '../errors/errors.js';
import { sleep } from '../host/runtime/sleep.js';
import type { LocalMember } from '../host/local-member.js';
import { Rollout } from '../member/versions/rollout.js';

/**
 * A switch polls its progress so often. It gives the other members so many polls to announce their versions, counted
 * from the end of this member's join.
 */
const pollMillis = 50;
const pollsOfGrace = 20;

/** Implements `versions` of api/versions.ts. */
export function describeVersions(member: LocalMember): Versions {
  const { version, view } = member.replica;
  const nodes = Object.fromEntries(view?.members.map(({ name }) => [name, [version]]) ?? []);
  return member.extensions.find(Rollout)?.describe() ?? { current: version, nodes, unneeded: [] };
}

/** Implements `switchVersion` of api/versions.ts. */
export async function switchNow(member: LocalMember): Promise<number> {
  const rollout = member.extensions.find(Rollout);
  if (!rollout) throw new InvalidOption(`'${member.group}' has no other version: give it version and previous`);
  for (let polls = 0; !isGone(member);) {
    const version = Math.max(rollout.newest(), rollout.ownNewest());
    const refusal = rollout.refusalOf(version);
    // a process that has just joined may not have heard yet that others have a newer version
    const isNewest = rollout.hasHeardAll() || polls >= pollsOfGrace;
    if (isNewest && rollout.describe().current === version) return version;
    if (refusal === undefined) rollout.allow(version);
    else if (polls >= pollsOfGrace) {
      rollout.allow(0);
      throw new InvalidOption(`'${member.group}' cannot switch: ${refusal}`);
    }
    if (polls > 0 || isSettled(member)) polls++;
    await sleep(member.host.runtime, pollMillis);
  }
  throw new NotAMember(member.group, 'it has left');
}
