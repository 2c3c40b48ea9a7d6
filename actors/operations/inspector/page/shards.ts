/** The field in which the user selects one shard. Otherwise the page shows shards only under the name of their actors. */
import type { GroupSeen } from '../format.js';
import { byId } from './dom.js';
import { groupAround } from '../../../../lib/inspection/group-rows.js';

let shown = '';

/** Shows the field while the selected group is a shard, or stands for sharded actors. It leaves typing alone. */
export function showShardField(group: GroupSeen, all: readonly GroupSeen[], select: (group: string) => void): void {
  const input = byId<HTMLInputElement>('shard');
  const { name, shards } = group.shard ?? group;
  byId('shard-field').hidden = shards === undefined;
  input.max = String((shards ?? 1) - 1);
  if (group.name !== shown) input.value = String(group.shard?.shard ?? '');
  shown = group.name;
  input.onchange = () => {
    if (shards === undefined || !input.reportValidity()) return;
    const overview = all.find((each) => each.name === name)?.overview;
    select(input.value === '' ? name : groupAround(overview, { name, shard: input.valueAsNumber, shards }).group);
  };
}
