/** Makes a member's {@link Behavior}, the user's functions that it calls, from its props: one for each version. */
import type { GroupSettings } from '../../../lib/membership/configuration.js';
import { InvalidOption } from '../errors/errors.js';
import { upgraded, versionsIn } from '../host/callbacks/versioning.js';
import type { Behavior, Versioning } from '../host/member-parts/behavior.js';
import { asShard } from '../host/node-parts/shard-route.js';
import { synchronous } from '../host/runtime/unawaited.js';
import { mayReply } from '../messages/unanswered.js';
import { onHold } from './composing/hold-deadlines.js';
import { beginsUndefined } from './calling/undefined-result.js';
import type { AnyProps } from './props.js';
import { transient } from './transient.js';

/** The behavior of one version of an actor. */
export function behaviorOf(kind: GroupSettings['kind'], f: Behavior['f'], props: AnyProps): Behavior {
  return {
    f,
    onView: props.onView as Behavior['onView'],
    onDirect: props.onDirect,
    snapshot: synchronous(props.snapshot),
    restore: props.restore,
    summary: synchronous(props.summary),
    digest: synchronous(props.digest),
    deadline: synchronous(props.deadline),
    onHold: Reflect.get(props, onHold) as Behavior['onHold'],
    isTransient: Reflect.get(props, transient) === true,
    isEmpty: synchronous(props.isEmpty),
    setAside: synchronous(props.setAside),
    accept: props.accept,
    onTransfer: props.onTransfer,
    immutable: props.immutable,
    isSupervised: Boolean(props.onCrash),
    mayReply: mayReply(f),
    mayBeUndefined: kind === 'plain' || beginsUndefined(f, props),
    initialState: props.initialState,
    initialStateFunc: props.initialStateFunc as Behavior['initialStateFunc'],
  };
}

const ownProps = {
  stated: [['onView'], ['snapshot'], ['restore'], ['deadline'], ['digest'], ['immutable']],
  inherited: ['initialState', 'initialStateFunc', 'onDirect', 'summary', 'isEmpty', 'setAside', 'accept'],
};

/** The behaviors of all versions. Undefined if the props state no version. Throws {@link InvalidOption}. */
export function versioningOf(
  kind: GroupSettings['kind'],
  f: Behavior['f'],
  group: string,
  props: AnyProps,
): Versioning | undefined {
  const shard = props[asShard];
  const all = shard?.versions ?? versionsIn(group, f, props, ownProps);
  const { version, order = 'total', whenCut } = props;
  if (version === undefined) return undefined;
  if (kind !== 'replicated' || order !== 'total' || whenCut === 'both')
    throw new InvalidOption(
      `'${group}' can have a version only with spawnReplicated, order: 'total' and whenCut: 'majority'`,
    );
  return {
    behaviors: new Map(all.map((each) => [each.version, behaviorOf(kind, each.f as Behavior['f'], each)])),
    earlier: shard?.earlier,
    first: shard?.first ?? (() => version),
    upgrade: shard?.upgrade ?? ((state, from, to) => upgraded(all, state, group, from, to)),
  };
}
