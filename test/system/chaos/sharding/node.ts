/**
 * A process of `cluster.ts`. Its sharded actors keep an entry for every message, and it calls them in every way. It
 * tells each call, each result and each placement. It leaves on SIGTERM, and ends when its node does.
 */
import { randomInt } from 'node:crypto';
import { createInterface } from 'node:readline';
import { dispatch, start } from 'nact';
import { ask, domain, groups, leaveDomain, multicast, read } from '../../../../actors/index.js';
import { type KeyedContext, type SpawnedSharded, spawnSharded } from '../../../../actors/sharding/index.js';
import { filter, firstValueFrom } from 'rxjs';
import { monotonic } from '../../../harness/waiting.js';
import { type Call, due, reads, type Result, sent, type Setup, writes } from './told.js';
import { transportOf } from './transport.js';

interface Message {
  readonly id: string;
  readonly to?: string | undefined;
  readonly after?: number;
  readonly dueAt?: number;
}

type Seen = NonNullable<Result['seen']>;

/** Long enough for many timers to be pending at each kill and each move. */
const timerMillis = 700;
/** As long as the other calls wait. The default is no longer than the detector's timeout here. */
const askMillis = 30_000;

const { label, options, network, props, keys, rate } = JSON.parse(process.argv[2] ?? '') as Setup;
const tell = (event: string, fields: object = {}): void => console.log(JSON.stringify({ event, ...fields }));
const system = start(groups({ ...options, disposable: !options.directory, transport: await transportOf(network) }));
const actors: SpawnedSharded<Message, string[], Seen> = spawnSharded(system, keep, 'lists', {
  ...props,
  initialState: [],
});
const seenIn = (entries: readonly string[]): Seen => [entries.length, entries.at(-1) ?? null];
const anyKey = (): string => `k${randomInt(keys)}`;
const kinds = [...writes, ...reads];
const open = new Set<Promise<void>>();
let calls = 0;
let lastKey = anyKey();
let isCalling = false;

function keep(entries: string[], { id, to, after, dueAt = 0 }: Message, ctx: KeyedContext<Message, Seen>): string[] {
  entries.push(ctx.time < dueAt ? `${id} too early` : id);
  if (to !== undefined) ctx.send(actors.of(to), { id: id + sent });
  if (after !== undefined) ctx.after(after, { id: id + due, dueAt: ctx.time + after });
  ctx.reply(seenIn(entries));
  return entries;
}

async function make({ id, kind, key, to }: Call): Promise<Seen | undefined> {
  const ref = actors.of(key);
  if (kind === 'ask') return (await ask(ref, { id }, { replies: 'one', timeout: askMillis }))[0]?.value;
  if (kind === 'read') return read(ref, seenIn);
  if (kind === 'leased read') return read(ref, seenIn, { lease: true });
  if (kind === 'linearizable read') return read(ref, seenIn, { linearizable: true });
  await multicast(ref, { id, to, ...(kind === 'after' && { after: timerMillis }) }).delivered;
  return undefined;
}

/** Calls never wait for earlier ones, and half of them go to the key of the one before. */
function callOnce(): void {
  const kind = kinds[randomInt(kinds.length)] as Call['kind'];
  const key = (lastKey = randomInt(2) === 0 ? lastKey : anyKey());
  const id = `${label}.${(calls += 1)}`;
  const call: Call = { id, kind, key, time: monotonic(), ...(kind === 'send' && { to: anyKey() }) };
  tell('call', call);
  if (kind === 'dispatch') return dispatch(actors.of(key), { id });
  const ending: Promise<void> = make(call)
    .then(
      (seen) => tell('result', { id, time: monotonic(), seen }),
      (error: unknown) => tell('result', { id, time: monotonic(), error: String(error) }),
    )
    .finally(() => open.delete(ending));
  open.add(ending);
}

const commands: Record<string, () => Promise<object | void>> = {
  async rest() {
    isCalling = false;
    await Promise.all(open);
  },
  async entries() {
    const all = Array.from({ length: keys }, (_, i) => `k${i}`);
    const entriesOf = (key: string) => read(actors.of(key), (entries) => [key, [...entries]], { linearizable: true });
    return { entries: Object.fromEntries(await Promise.all(all.map(entriesOf))) as object };
  },
};

const watching = domain(system).views.subscribe({ complete: () => process.exit(1) });
actors.placement.subscribe((placement) => tell('placement', { placement }));
process.once('SIGTERM', () => {
  isCalling = false;
  watching.unsubscribe();
  void leaveDomain(system, { grace: 30_000 }).then(() => setImmediate(() => process.exit(0)));
});
// after a restart of all, a shard counts as lost until the machines with its logs are back
await firstValueFrom(actors.placement.pipe(filter(({ shards }) => shards.every(({ holders }) => holders.length > 0))));
isCalling = true;
// two at a time, so that the second finds the first under way
setInterval(() => isCalling && (callOnce(), callOnce()), 2000 / rate);
for await (const command of createInterface({ input: process.stdin }))
  tell(command, (await commands[command]?.()) ?? {});
process.exit(1);
