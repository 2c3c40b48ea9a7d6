/**
 * Before nodes exclude a stalled process of their machine, they leave a notice in its letterbox, a socket that the
 * kernel buffers (D24). This file carries the notices between the core and host/runtime/letterbox.ts.
 */
import type { Effect } from '../../../lib/events.js';
import { step } from '../../../lib/node/node.js';
import { messageOf } from '../../../transport/errors.js';
import { type Host, tell } from '../host/host.js';

/** Opens the node's letterbox, which serves all its incarnations. */
export async function openLetterbox(host: Host): Promise<void> {
  const letterbox = await host.runtime.openLetterbox((bytes) => {
    const { core } = host.incarnation;
    // bypasses the inbox, whose events are dropped when an incarnation ends
    if (core) step(core, { kind: 'letter', bytes }, host.runtime.now());
    host.loop.wake();
  });
  host.network.useLetterbox(letterbox);
}

/** Leaves a notice in another node's letterbox, and tells the core whether that has worked. */
export async function post(
  host: Host,
  { to, letterbox, serial, letter }: Extract<Effect, { kind: 'post' }>,
): Promise<void> {
  const { incarnation } = host;
  const failure = await host.runtime.postLetter(letterbox, letter).then(
    () => undefined,
    // the message of a socket's error may hold the null byte of an abstract name
    (error: unknown) => ({ fault: messageOf(error).replaceAll('\0', '@') }),
  );
  if (host.incarnation === incarnation) tell(host, { kind: 'posted', to, serial, ...failure });
}
