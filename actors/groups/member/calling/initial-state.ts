/** The initial state of a plain (unreplicated) member, or of the member that bootstraps a replicated group. */
import { copyOfValue } from '../../../storage/codec/copying.js';
import { sizeOf } from '../../../storage/codec/snapshot.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';

/**
 * A larger state from an `initialStateFunc` is not copied, because the copy would hold up the process. Such a state is
 * hardly ever shared with another actor. In bytes.
 */
const copiedBytesMax = 1024 * 1024;

/**
 * Returns the state with which a bootstrapper or a plain member begins, or a promise of it. A replicated actor gets a
 * copy, because its function may change the state in place, and the user may pass the same object to another actor.
 */
export function initialState(member: Pick<LocalMember, 'behavior' | 'settings' | 'actor'>): unknown {
  const { behavior, settings, actor } = member;
  const { initialStateFunc, initialState, immutable, snapshot } = behavior;
  const given = initialStateFunc ? initialStateFunc(actor.createContext(undefined)) : initialState;
  if (settings.kind === 'plain' || immutable === true) return given;
  if (!initialStateFunc) return ownCopy(given, Infinity);
  // with a `snapshot`, the function may have opened a file or a database, which cannot be copied
  if (snapshot) return given;
  return isPromise(given) ? given.then((state) => ownCopy(state, copiedBytesMax)) : ownCopy(given, copiedBytesMax);
}

function ownCopy(given: unknown, bytesMax: number): unknown {
  const copy = () => (bytesMax < Infinity && sizeOf(given, bytesMax) > bytesMax ? given : copyOfValue(given));
  // some states cannot be copied, for example because they are nested too deeply
  return ifPossible(copy) ?? given;
}
