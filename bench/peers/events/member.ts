/**
 * A member that times messages, views and its join. It reads and writes lines, as its counterpart in Java does. Times
 * are milliseconds on the machine's monotonic clock.
 *
 * - It says `started` when its code is loaded, and `view-MEMBERS TIME` at each view.
 * - `join MEGABYTES`: it joins, or bootstraps the group with such a state, and says `joined TIME BYTES` once it has a
 *   state.
 * - `ping COUNT AT-ONCE`: it multicasts every 2 ms. After the last message each member says `delays MICROSECONDS...`.
 * - `leave`: it leaves in good order.
 */
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import {
  groups,
  leave,
  multicast,
  read,
  spawnReplicated,
  udpMulticast,
  views,
  type GroupRef,
} from '../../../actors/index.js';
import { millis } from '../../clock.js';
import { assignmentOf, type Network } from '../../processes.js';
import { sum } from '../../statistics.js';

type State = readonly Uint8Array[];

const { domain, address, port, order } = assignmentOf<Network & { order: 'fifo' | 'total' }>();
const delays: number[] = [];

function takePing(state: State, { buffer, byteOffset }: Uint8Array): State {
  const fields = new DataView(buffer, byteOffset);
  delays.push(Math.round(1000 * (millis() - fields.getFloat64(0))));
  if (fields.getInt32(8) === 0) console.log(`delays ${delays.splice(0).join(' ')}`);
  return state;
}

async function join(megabytes: number): Promise<GroupRef<Uint8Array, State>> {
  const initialState: State = Array.from({ length: megabytes }, () => randomBytes(1e6));
  const system = start(groups({ domain, transport: udpMulticast({ address, port }), insecure: true }));
  const ref = spawnReplicated(system, takePing, 'bench', { initialState, order, immutable: true });
  views(ref).subscribe(({ members }) => console.log(`view-${members.length} ${millis()}`));
  const bytes = await read(ref, (state) => sum(state.map(({ length }) => length)));
  console.log(`joined ${millis()} ${bytes}`);
  return ref;
}

async function ping(ref: GroupRef<Uint8Array, State>, count: number, atOnce: number): Promise<void> {
  const message = new Uint8Array(100);
  const fields = new DataView(message.buffer);
  for (let left = count - 1; left >= 0; left--) {
    fields.setFloat64(0, millis());
    fields.setInt32(8, left);
    multicast(ref, message);
    if (left % atOnce === 0) await sleep(2);
  }
}

let member: GroupRef<Uint8Array, State> | undefined;
console.log('started');
for await (const line of createInterface(process.stdin)) {
  const [command, first, second] = line.split(' ');
  if (!member) member = await join(Number(first));
  else if (command === 'ping') await ping(member, Number(first), Number(second));
  else await leave(member);
}
process.exit();
