/** The option `reload`: a second spawn of a name gives its code to the running actor, which keeps its state. */
import { inspect, isDeepStrictEqual } from 'node:util';
import { isLeaving } from '../../../lib/member-phase.js';
import { InvalidOption } from '../errors/errors.js';
import type { Host } from '../host/host.js';
import { type LocalMember, schedule } from '../host/local-member.js';
import { snapshotSoon } from './compaction/snapshots.js';

/** The member of a group, unless it leaves. */
export function livingMember({ members }: Host, group: string): LocalMember | undefined {
  const member = members.get(group);
  return members.successors.get(group) ?? (member && !isLeaving(member) ? member : undefined);
}

/** How a member takes other code, and the props that a reload must not change. Kept in `member.extensions`. */
class Reloadable {
  constructor(
    readonly kind: object,
    readonly fixed: Fixed,
    readonly take: (code: never) => void,
  ) {}
}

/** The actors of one kind that can be loaded again. */
export class Reloads<Code> {
  /** Notes a new actor, and how it takes other code. */
  add(member: LocalMember, props: object, take: (code: Code) => void): void {
    if (member.host.options.reload) member.extensions.set(Reloadable, new Reloadable(this, fixedIn(props), take));
  }

  /**
   * Gives the code to this parent's actor of the name, if there is one, and returns it. Throws {@link InvalidOption}.
   */
  reload(host: Host, parent: object, name: string, props: object, code: Code): LocalMember | undefined {
    const member = livingMember(host, name);
    const known = member?.extensions.find(Reloadable);
    if (!member || known?.kind !== this || member.actor.parent !== host.system.find(parent)) return undefined;
    const [before, now] = [known.fixed, fixedIn(props)];
    for (const prop of Object.keys({ ...before, ...now })) {
      if (isDeepStrictEqual(before[prop], now[prop])) continue;
      const change = `${prop} of '${name}' from ${inspect(before[prop])} to ${inspect(now[prop])}`;
      throw new InvalidOption(`a reload cannot change ${change}: start the process again`);
    }
    known.take(code as never);
    return member;
  }
}

/** The props that a reload must not change: all but functions and the initial state. */
type Fixed = Readonly<Record<string, unknown>>;

function fixedIn(props: { initialState?: unknown; codec?: { name: string }; previous?: object }): Fixed {
  const { initialState: _state, codec, previous, ...rest } = props;
  const all = Object.entries<unknown>({ ...rest, codec: codec?.name, previous: previous && fixedIn(previous) });
  return Object.fromEntries(all.filter(([, value]) => value !== undefined && typeof value !== 'function'));
}

/**
 * Replaces a member's code once all that is in its mailbox now has been applied, so that a log replay in progress
 * finishes with the old code. The snapshot keeps a later replay from giving the old messages to the new function.
 */
export function replaceCode(
  member: LocalMember,
  { behavior, versions }: Pick<LocalMember, 'behavior' | 'versions'>,
): void {
  const run = (): undefined => {
    member.versions = versions;
    member.behavior = versions?.behaviors.get(member.replica.version) ?? behavior;
    snapshotSoon(member);
  };
  member.mailbox.put({ kind: 'task', run });
  schedule(member);
}
