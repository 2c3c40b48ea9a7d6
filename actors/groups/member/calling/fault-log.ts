/** What the log says about an actor that throws: the message, the error, and what becomes of the actor. */
import { inspect } from 'node:util';
import { asContents } from '../../../../lib/contents.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import type { Taken } from '../../queues/mailbox.js';
import type { Host } from '../../host/host.js';
import type { NactActor, NactParent, NactRef } from '../../host/nact/nact-internals.js';
import { logFieldsOf } from '../../host/registry.js';

/** The mailbox item at which a member threw, keyed by the supervision context that `onCrash` gets. */
export const items = new WeakMap<object, Taken>();

/**
 * Log fields that identify an item. For a multicast its id and its position, which are the same at every member; for a
 * direct message its sender.
 */
export function placeOf(item: Taken): object {
  if (item.kind === 'direct') return { from: item.from.id };
  if (item.kind !== 'delivery') return {};
  return { id: `${item.from.id}:${item.message}`, ...(item.position > 0 && { position: item.position }) };
}

/** Errors count as the same if this many characters at the beginning of their texts are equal. */
export const kindCharsMax = 100;

/**
 * The log line about an actor that threw. `item` is the item at which a member of a group threw; other actors have
 * none.
 */
export function faultLine(outcome: string, ref: NactRef, message: unknown, error: unknown, item: Taken | undefined) {
  const stack = error instanceof Error ? error.stack : undefined;
  const isMessage = item === undefined || item.kind === 'delivery' || item.kind === 'direct';
  const received = isMessage && { received: brief(message) };
  const fields = { ...logFieldsOf(ref), ...(item && placeOf(item)), ...received, stack };
  return { line: `${outcome}: ${summaryOf(error)}`, fields };
}

/**
 * Makes the log report the errors of all actors in the system that have nact's default policy; nact would print them.
 * The actors still stop, as under that policy. nact does not export the policy, so it is taken from `own`, an actor
 * without an `onCrash`.
 */
export function logFaults({ system, log }: Host, own: NactActor): void {
  const printing = own.onCrash;
  const note = (outcome: string, ref: NactRef, message: unknown, error: unknown, item?: Taken) => {
    const { line, fields } = faultLine(outcome, ref, message, error, item);
    log.error(line, fields);
  };
  const logging: NactActor['onCrash'] = (message, error, ctx, child) => {
    const { self, stop } = ctx as { readonly self: NactRef; readonly stop: symbol };
    const who = child ? `its child '${(child as NactRef).name}'` : 'it';
    note(`an actor without an onCrash stops, as ${who} threw`, self, message, error, items.get(ctx as object));
    return stop;
  };
  const hooks = {
    childSpawned,
    // nact calls this right after it has set the policy of an actor
    initializeState(this: NactActor) {
      if (this.onCrash === printing) this.onCrash = logging;
      (Object.getPrototypeOf(this) as NactActor).initializeState.call(this);
    },
  };
  function childSpawned(this: NactParent, child: NactActor): void {
    (Object.getPrototypeOf(this) as NactParent).childSpawned.call(this, child);
    Object.assign(child, hooks);
  }
  own.onCrash = logging;
  system.childSpawned = childSpawned;
  system.handleFault = (message, _sender, error, child) => {
    note('an actor stops, as what it threw was escalated to the system', child as NactRef, message, error);
    (system.find(child) as NactActor | undefined)?.stop();
  };
}

/** The beginning of a message, short enough for a log line. Only the level `debug` shows it. */
export function brief(message: unknown): string {
  try {
    return asContents(inspect(message, { depth: 2, breakLength: Infinity, maxArrayLength: 10, maxStringLength: 200 }));
  } catch (error) {
    // a message can have its own function for `inspect`, and that can throw
    return `cannot be shown: ${summaryOf(error)}`;
  }
}
