/** What a new configuration of the domain means for a group of this node. */
import { endGroup } from './leaving.js';
import type { Node } from '../state/node.js';
import type { NodeId } from '../ids.js';
import { must } from '../assert.js';
import type { Change, ConfigChange, LeaveCause } from '../membership/configuration.js';
import { addTarget } from './flush.js';
import { updateStatus } from './output.js';
import type { Group } from '../state/group.js';
import { rankIn, type AgreedView, viewOf } from '../state/view.js';

/**
 * Follows a configuration change that was installed; `change` is null when this node learned the configuration as
 * a whole.
 *
 * A node that joins again ignores its former membership, which the configuration may still show: the node counts as a
 * member only by a configuration change later than `after`.
 */
export function followConfigChange(node: Node, group: Group, change: ConfigChange | null, nodes: Set<NodeId>): void {
  if (group.ended || group.durability?.logs === null) return;
  const config = must(node.domain, 'the state that is followed');
  const state = config.groups.get(group.name);
  const after = node.membership.pendingChanges.wanted.get(group.name)?.after ?? 0;
  const me = state?.members.find((member) => member.node === node.self);
  if (group.id !== 0 && (!state || state.id !== group.id || me?.joined !== group.joined)) {
    endGroup(node, group, 'left', 'left the group');
    return;
  }
  const isNew = group.id === 0;
  if (!state || !me || (isNew && me.joined <= after)) return;
  const latest = group.targets.at(-1) ?? group.current?.view;
  if (!isNew && state.view <= (latest?.id ?? 0)) return;
  const target = viewOf(state, nodes, config);
  if (!isNew && change) noteDepartures(group, must(latest, 'view before the decree'), target, change);
  group.id = state.id;
  group.joined = me.joined;
  // others may need this member's state in the new view: it asks to leave again when they have the state
  if (group.leaving === 'asked' && group.settings.kind === 'replicated') group.leaving = 'draining';
  addTarget(node, group, target);
  updateStatus(node, group);
}

function noteDepartures(group: Group, before: AgreedView, target: AgreedView, configChange: ConfigChange): void {
  for (const member of before.members) {
    if (rankIn(target, member) === undefined)
      group.departed.push({ member, cause: causeOf(configChange.changes, member.node, group.name) });
  }
}

function causeOf(changes: readonly Change[], id: NodeId, group: string): LeaveCause {
  for (const change of changes) {
    if (change.kind === 'exclude' && change.node === id) return change.cause;
    if (change.kind === 'leave' && change.node === id) return 'left';
    if (change.kind === 'group-leave' && change.node === id && change.group === group) return 'left';
  }
  return 'failed';
}
