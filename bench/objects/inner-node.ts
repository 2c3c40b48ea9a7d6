/** One process of the rows on inner calls. It may run another version of the library. */
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import type * as Groups from '../../actors/index.js';
import type * as Objects from '../../actors/objects/index.js';
import { assignmentOf, type privateNetwork } from '../processes.js';
import { serve } from '../remote.js';
import { audit, Caller, type Turn } from '../shards/counters/load.js';

/** What such a process is told at its start. */
export interface InnerAssignment extends ReturnType<typeof privateNetwork> {
  /** The URL of the library's folder `actors`. */
  readonly library: string;
  readonly shards: number;
  readonly options: Pick<Groups.GroupsOptions, 'name' | 'directory'>;
}

/** A method without inner calls, and one that awaits two. */
export type Method = 'add' | 'transfer';

const keys = 256;

const { domain, address, port, library, shards, options } = assignmentOf<InnerAssignment>();
const { groups, udpMulticast } = (await import(`${library}index.js`)) as typeof Groups;
const { defineObject, spawnObjects } = (await import(`${library}objects/index.js`)) as typeof Objects;

const account = defineObject({
  state: () => ({ count: 0 }),
  methods: {
    add: (ctx): number => ++ctx.state.count,
    async transfer(ctx): Promise<number> {
      await accounts.of(`from ${ctx.key}`).add();
      await accounts.of(`to ${ctx.key}`).add();
      return ++ctx.state.count;
    },
  },
});

const transport = udpMulticast({ address, port });
const system = start(groups({ domain, detector: { timeout: 20_000 }, transport, insecure: true, ...options }));
const accounts = spawnObjects(system, account, 'accounts', { shards, durable: options.directory !== undefined });
const callerOf = (method: Method): Caller => new Caller((key) => accounts.of(`${method} ${key}`)[method](), keys);
const callers = { add: callerOf('add'), transfer: callerOf('transfer') };

const served = {
  /** Resolves when so many hosts hold the shards, and nothing moves. */
  async settled(hosts: number): Promise<void> {
    await firstValueFrom(accounts.placement.pipe(filter((now) => now.isSettled && now.nodes.length === hosts)));
  },

  /** Makes the objects. */
  async open(_: null): Promise<void> {
    for (const caller of Object.values(callers)) await caller.fill(0, 1);
  },

  /** Calls a method for so long. Rejects unless each call has counted once. */
  async run({ method, lanes, millis }: { method: Method; lanes: number; millis: number }): Promise<Turn> {
    const turn = await callers[method].run(millis, lanes);
    audit(`the method '${method}'`, [callers[method].ledger]);
    return turn;
  },
};

/** The functions that such a process serves. */
export type InnerNode = typeof served;

serve(served);
