/** `ctx.send` to an actor that is no group. It lives in one process, so one replica dispatches, and no state keeps that. */
import { dispatch } from 'nact';
import { decodeValue } from '../../codec/values.js';
import type { LocalMember } from '../../host/host.js';
import { type NactRef, outside } from '../../host/nact/nact-internals.js';
import { deadLetter } from '../../messages/remote.js';

/** What to do when the function has returned. The replica on the actor's node dispatches, or else the oldest. */
export function tellingOf({ host, membership }: LocalMember, to: NactRef, message: Uint8Array): () => void {
  const { view, me, isRecovering } = membership;
  const [kind, first, second] = host.refs.pack(to) as unknown[];
  // an actor of a system outside the domain can only be one of this process
  const node = kind === 'member' ? second : (first ?? me?.id);
  const teller = view?.members.find(({ id }) => id === node) ?? view?.coordinator;
  return () => {
    try {
      if (!isRecovering && teller === me) dispatch(outside(to), decodeValue(message, host.refs));
    } catch (error) {
      deadLetter(host, 'ctx.send', String(to.path), String(error));
    }
  };
}
