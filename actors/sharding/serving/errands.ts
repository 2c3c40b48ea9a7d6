/**
 * An *errand* is a request to objects that this process has not spawned. It knows neither their shards nor their holders,
 * so it forwards the request to a member of their placement.
 */
import type { NodeId } from '../../../lib/ids.js';
import { groupsMax } from '../../../lib/limits.js';
import { ownerOfGroup } from '../../../lib/shard-names.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { objectionTo } from '../../groups/host/callbacks/authorizing.js';
import type { Host } from '../../groups/host/host.js';
import { postToLayer } from '../../groups/messages/remote.js';
import { deferred } from '../../groups/queues/deferred.js';
import type { Cells } from '../layer.js';
import type { Sharding } from '../node/sharding.js';

/** The pause before the next member is asked, or a full link is tried again. In milliseconds. */
const retryMillis = 50;

/** The answer, or the reason why there is none. Undefined if another process should be asked. */
type Outcome = Cells | string | undefined;

/** The address on the wire. Its prefix keeps it apart from all names of actors. */
function spelled(address: string | number): string {
  return `\0errand ${JSON.stringify(address)}`;
}

function membersOf({ domain }: Host, name: string): NodeId[] {
  return domain.value?.groups.get(name)?.members.map(({ node }) => node) ?? [];
}

/** Gives other processes' errands to the layer, until the result is called. */
export function serveErrands({ host, settings }: Sharding): () => void {
  const reply = (to: NodeId, number: number, outcome: Outcome): void => {
    if (host.life.phase === 'left' || !host.incarnation.domain?.nodes.some(({ id }) => id === to)) return;
    if (!postToLayer(host, to, spelled(number), [outcome]))
      host.runtime.after(retryMillis, () => reply(to, number, outcome), 'background');
  };
  const serve = async (from: NodeId, cells: Cells): Promise<Outcome> => {
    const objection = objectionTo(host, settings.name, from);
    return objection === null
      ? settings.layer?.runErrand?.(cells)
      : `'${settings.name}' refuses this process: ${objection}`;
  };
  return host.shards.layers.listen(spelled(settings.name), (from, [number, cells]: readonly [number, Cells]) => {
    void serve(from, cells)
      .catch(String)
      .then((outcome) => reply(from, number, outcome));
  });
}

/** Asks the members of a placement in turn, until one answers. It may run twice. A text says why no answer has come. */
export async function sendErrand(
  sharding: Sharding,
  name: string,
  cells: Cells,
  millis: number,
): Promise<Cells | string> {
  const { host } = sharding;
  const until = host.runtime.now() + millis;
  // an obstacle may be one member's alone, as when `authorize` refuses it
  const obstacles = new Set<string>();
  for (let turn = 0; host.runtime.now() < until && !sharding.end; turn++) {
    const members = membersOf(host, name);
    const member = members[turn % members.length];
    if (member === undefined) return `no process has spawned '${name}': start one`;
    const outcome = await askMember(host, member, name, cells, until);
    if (typeof outcome === 'object') return outcome;
    if (outcome !== undefined) obstacles.add(outcome);
    if (obstacles.size > 0 && turn + 1 >= members.length) break;
    if (outcome === undefined) await sleep(host.runtime, retryMillis, 'background');
  }
  return [...obstacles].join('; ') || `no process that has spawned '${name}' has answered within ${millis} ms`;
}

/**
 * True if these actors had this epoch before a restore, and were not restored. If the domain's record of durable groups
 * is full or was damaged, it may lack groups that exist, so the answer is false.
 */
export function isLeftBehind({ incarnation: { core } }: Host, name: string, epoch: string): boolean {
  if (!core?.domain || core.domain.groups.has(name) || epoch.startsWith(`${core.domain.id}/`)) return false;
  const { ledger, recovered } = core.membership;
  if (recovered?.hasLostVotes || ledger.groupRecords.size >= groupsMax) return false;
  return ![...ledger.groupRecords.keys()].some((group) => ownerOfGroup(group) === name);
}

/** Asks one member of a placement, once. */
export function askMember(host: Host, member: NodeId, name: string, cells: Cells, until: number): Promise<Outcome> {
  const { runtime } = host;
  const { layers } = host.shards;
  const number = layers.nextNumber();
  const { promise, resolve } = deferred<Outcome>();
  const stop = layers.listen(spelled(number), (from, [outcome]: [Outcome]) => from === member && resolve(outcome));
  const views = host.domain.subscribe(() => membersOf(host, name).includes(member) || resolve(undefined));
  const timer = runtime.after(until - runtime.now(), () => resolve(undefined), 'background');
  if (member === host.incarnation.id || !postToLayer(host, member, spelled(name), [number, cells])) resolve(undefined);
  return promise.finally(() => {
    stop();
    views.unsubscribe();
    runtime.cancel(timer);
  });
}
