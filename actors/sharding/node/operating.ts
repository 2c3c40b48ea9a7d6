/** What `nact-groups shards` and `nact-groups actor` can ask of a node. */
import { inspect } from 'node:util';
import { decodeValue, encodeValue } from '../../storage/codec/values.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { isFenced } from '../../groups/host/node-parts/shard-route.js';
import { groupTimeOf } from '../../groups/member/composing/group-time.js';
import { multicast, readMember } from '../../groups/api/members.js';
import { ask } from '../../groups/messages/asking.js';
import { type ActorRow, type AdminActions, RequestFailed } from '../../groups/admin/requests.js';
import { offer } from '../../groups/admin/serving.js';
import { AskFailed, AskTimedOut, NotAMember, ShardLost } from '../../groups/errors/errors.js';
import type { LayerMonitor } from '../layer.js';
import { countsOf, namesOf, placementOf } from '../placement/describing.js';
import { emptyPlacement } from '../placement/state.js';
import { type Part, partAt, type ShardState } from '../shard/state.js';
import { failedIn, mayLag, pageIn, statesIn, storeOf } from '../shard/store.js';
import { nameInShard, timersOf } from '../shard/timers.js';
import type { Sharded } from '../types.js';
import type { LocalShard } from './local-shard.js';
import { currentPlacement, knownPlacement, shardFor, type Sharding } from './sharding.js';
import { giveUp } from './waiting.js';
import { slotsByShard } from '../placement/table.js';
import { groupsOf } from './overview.js';
import { splitGroup } from './splits.js';
import { timeUnder } from '../../groups/member/composing/hold-deadlines.js';
import { heldSendsIn } from '../../groups/member/composing/hold.js';
import { Browsing, troublesOf } from './browsing.js';
import { whyClosed } from '../placement/closing.js';

/** `actor.get` shows so many sends of an inbox. */
const inboxShownMax = 100;

/** Offers the actions until the result is called. */
export function offerShards(sharding: Sharding): () => void {
  const { host, settings } = sharding;
  return offer(host, settings.name, {
    'shards.list': { run: () => listOf(sharding) },
    'shards.troubles': { run: () => troublesOf(sharding) },
    'shards.give-up': {
      changes: ({ shard }: { shard: number }) => `gives up ${spellGroup(sharding, shard)}`,
      run: ({ shard }: { shard: number }) => giveUp(sharding, shard).then(() => null),
    },
    'shards.split': {
      changes: ({ shard }: { shard: number }) => `splits the group of ${spellGroup(sharding, shard)}`,
      run: ({ shard }: { shard: number }) => splitGroup(sharding, shard).then(() => null),
    },
  });
}

/** The shards of the group that holds this one, which may be any value. */
function spellGroup(sharding: Sharding, shard: number): string {
  const { groups } = placementOf(knownPlacement(sharding) ?? emptyPlacement());
  const wide = groups.find(({ first, last }) => first < last && first <= shard && shard <= last);
  return `${wide ? `shards ${wide.first} to ${wide.last}` : `shard ${shard}`} of '${sharding.settings.name}'`;
}

function listOf(sharding: Sharding): AdminActions['shards.list']['answer'] {
  const state = knownPlacement(sharding) ?? emptyPlacement();
  const { nodes, replicas, shards } = placementOf(state);
  const slots = slotsByShard(state.slots);
  const misfit = sharding.shards.map(({ number }) => whyClosed(state, number)).find(Boolean);
  return {
    isCurrent: currentPlacement(sharding) !== undefined && sharding.placement.stream.status !== 'wedged',
    ...{ nodes, replicas, counts: countsOf(state) },
    shards: shards.map((each) => ({ ...each, last: namesOf(slots[each.shard]?.last ?? []).sort() })),
    groups: groupsOf(sharding, state),
    ...(misfit !== undefined && { misfit }),
  };
}

type Page = AdminActions['actor.keys']['args'];
type Asked = AdminActions['actor.rows']['args'];
type Paged = AdminActions['objects.page']['args'];
type Sent = AdminActions['actor.send']['args'];

/**
 * As {@link offerShards}, for the actions on keyed actors. Only a holder knows the timers, so each group offers the
 * reads.
 */
export function offerActors(sharding: Sharding): () => void {
  const { host, settings, shards } = sharding;
  // a map has actions of its own, and its entries do not validate their messages
  if (settings.name.startsWith('tools.map.')) return () => undefined;
  const monitor = settings.layer?.monitor;
  const find = async (member: LocalMember, part: Part, key: string): Promise<object> => {
    if (!monitor) return { actor: actorIn(member, part, key) };
    let failed = 0;
    for await (const each of failedIn(settings, part)) if (each.key === key) failed += 1;
    const store = storeOf(settings, part);
    const actors = store ? await statesIn(store, [key]) : part.actors;
    const read = (): object => ({ actor: layeredIn(monitor, member, { ...part, actors }, key, failed) });
    return store ? store.read(read) : read();
  };
  const browsing = new Browsing(sharding);
  const ends = shards.map((head) =>
    offer(host, head.group, {
      'browse.keys': {
        run: (page) => readShard(head, head.number, (_, member) => browsing.keys(member, head.number, page)),
      },
      'browse.object': {
        run: (asked: AdminActions['browse.object']['args']) =>
          readShard(head, shardFor(sharding, asked.key).number, (part, member) => browsing.object(member, part, asked)),
      },
      'actor.keys': {
        run: (page: Page) =>
          readShard(head, page.shard ?? head.number, (part, member) => keysIn(sharding, member, part, page)),
      },
      'actor.rows': {
        run: (asked: Asked) =>
          readShard(head, shardFor(sharding, asked.key).number, (part) => rowsIn(sharding, part, asked)),
      },
      'objects.page': { run: (query: Paged) => readObjects(sharding, head, query) },
      'actor.get': {
        run: ({ key }) => readShard(head, shardFor(sharding, key).number, (part, member) => find(member, part, key)),
      },
    }),
  );
  const changes = (sent: Sent): string => {
    const user = userOf(sharding, sent);
    return `sends a message to '${settings.label(sent.key)}' of '${settings.name}'${user ? ` as the user '${user.id}'` : ''}`;
  };
  const run = async (sent: Sent) => encodeValue(await send(sharding, sent), host.refs);
  ends.push(
    offer(host, settings.name, {
      'browse.type': { run: (asked) => browsing.type(asked) },
      'browse.index': { run: (asked) => browsing.index(asked) },
    }),
  );
  const removal = {
    changes: ({ key }: Pick<Sent, 'key'>) => `removes '${settings.label(key)}' of '${settings.name}'`,
    run: ({ key }: Pick<Sent, 'key'>) => remove(sharding, key),
  };
  ends.push(offer(host, settings.name, { 'actor.send': { changes, run }, 'actor.remove': removal }));
  return () => ends.forEach((end) => end());
}

/** Reads a shard's local replica. The failure `missing` makes the operator's tool try the next holder. `f` may be async. */
async function readShard(
  head: LocalShard,
  number: number,
  f: (state: Part, member: LocalMember) => object,
): Promise<object> {
  const { member, group } = head;
  const missing = new RequestFailed('missing', `no holder of '${group}' is ready; try again`);
  if (!member || isFenced(member)) throw missing;
  const isCurrent = member.host.incarnation.core?.quorate !== false;
  const readPart = (state: ShardState): object => {
    const part = partAt(state, number - head.number);
    if (!part) throw missing;
    return f(part, member);
  };
  const read = readMember(member, readPart, undefined, isCurrent).then((found) => ({ isCurrent, ...found }));
  return read.catch((error: Error) => Promise.reject(error instanceof NotAMember ? missing : error));
}

/** Reads a page of objects. Like a program's read, it sees each transaction that was confirmed before it began. */
async function readObjects({ host, settings }: Sharding, head: LocalShard, query: Paged): Promise<object> {
  const { layer, name } = settings;
  const page = layer?.monitor?.page?.bind(layer.monitor);
  if (!layer || !page) throw new RequestFailed('failed', `'${name}' are no objects: use nact-groups actor`);
  const isCutOff = host.incarnation.core?.quorate === false;
  if (isCutOff && query.mustBeCurrent)
    throw new RequestFailed('missing', `${host.incarnation.id} is cut off from the others, and may be out of date`);
  const read = async ({ shared = layer.shared(), actors }: Part, { replica }: LocalMember): Promise<object> => ({
    held: query.shard === head.number ? heldSendsIn(replica.systemState) : 0,
    ...(await page(shared, actors, query)),
  });
  const found = await readShard(head, query.shard, (part, member) =>
    !isCutOff && mayLag(settings, part) ? { lags: true } : read(part, member),
  );
  if (!('lags' in found)) return found;
  await layer.catchUp?.(query.shard);
  return readShard(head, query.shard, read);
}

async function keysIn(
  { settings }: Sharding,
  { replica: { listings } }: LocalMember,
  part: Part,
  { after, prefix }: Page,
): Promise<object> {
  const store = storeOf(settings, part);
  const [keys, hasMore] = store ? await pageIn(store, after, prefix) : listings.pageOf(part.actors, after, prefix);
  return { keys, hasMore };
}

function actorIn(member: LocalMember, state: Part, key: string): ActorRow | null {
  if (!state.actors.has(key)) return null;
  const { systemState, version } = member.replica;
  const timers = [...timersOf(state.timers, key)].flatMap((name) => {
    const timer = systemState?.timers.named(nameInShard(key, name));
    if (!timer) return [];
    const dueIn = Math.round(timeUnder(false, timer.at) - groupTimeOf(member));
    return { name: typeof name === 'string' ? name : null, dueIn, message: Buffer.from(timer.message, 'latin1') };
  });
  timers.sort((one, other) => one.dueIn - other.dueIn);
  return { version, state: encodeValue(state.actors.get(key), member.host.refs), timers };
}

function layeredIn(
  monitor: LayerMonitor,
  { host }: LocalMember,
  shard: Part,
  key: string,
  failed: number,
): ActorRow | null {
  if (shard.shared === undefined) return null;
  const encode = (value: unknown): Uint8Array => encodeValue(value, host.refs);
  const timers = monitor.list(shard.shared, 'timers', key).map(({ name, at, message, isPaused }) => {
    const dueIn = Math.round(at - host.runtime.wall());
    return { name, dueIn, message: encode([key, message()]), ...(isPaused && { isPaused }) };
  });
  const waiting = monitor.list(shard.shared, 'inbox', key, inboxShownMax).slice(0, inboxShownMax);
  const isStored = shard.actors.has(key);
  if (!isStored && timers.length + waiting.length + failed === 0) return null;
  const inbox = waiting.map(({ failures, message, isPaused }) => ({
    failures,
    message: encode(message()),
    ...(isPaused && { isPaused }),
  }));
  const { version, state } = monitor.stored(shard.actors.get(key));
  timers.sort((one, other) => one.dueIn - other.dueIn);
  return { version, state: isStored ? encode(state) : null, timers, inbox, failed };
}

async function rowsIn(
  { host, settings }: Sharding,
  { shared }: Part,
  { key, collection, range }: Asked,
): Promise<object> {
  const monitor = settings.layer?.monitor;
  if (!monitor?.rows)
    throw new RequestFailed('failed', `'${settings.name}' are no objects, so they have no collections`);
  const rows = await monitor.rows(
    shared ?? settings.layer?.shared(),
    key,
    collection,
    decodeValue(range, host.refs) as object,
  );
  return { rows: rows.map((row) => encodeValue(row, host.refs)) };
}

async function remove({ settings: { layer, name } }: Sharding, key: string): Promise<boolean> {
  if (!layer?.remove)
    throw new RequestFailed('failed', `'${name}' are no objects: send a message whose function calls ctx.remove()`);
  return layer.remove(key).catch((error: Partial<AskFailed>) => {
    throw new RequestFailed(error.mayHaveTakenEffect ? 'uncertain' : 'failed', String(error.message));
  });
}

/** The user for whom an operator calls, if any. Throws unless the call can have it. */
function userOf({ host, settings }: Sharding, { user, timeout }: Sent): { readonly id: string } | undefined {
  if (user === undefined) return undefined;
  if (!settings.layer?.methods)
    throw new RequestFailed('failed', `'${settings.name}' are no objects, so they have no ctx.user: leave --user out`);
  const given = decodeValue(user, host.refs) as { readonly id?: unknown } | null | undefined;
  if (typeof given?.id === 'string' && timeout !== null) return given as { readonly id: string };
  throw new RequestFailed('failed', 'a call as a user needs a timeout, and a user whose id is a string');
}

/** The call that a message stands for, if the ref has methods. Throws unless it names one. */
function callIn(
  { settings: { layer } }: Sharding,
  key: string,
  ref: object,
  message: unknown,
  user: { readonly id: string } | undefined,
): (() => unknown) | undefined {
  const methods = Object.keys(layer?.methods ?? {});
  if (methods.length === 0) return undefined;
  const [name, ...args] = Array.isArray(message) ? (message as unknown[]) : [];
  if (methods.includes(name as string))
    return user
      ? () => layer?.callAs?.(key, name as string, args, user)
      : () => Reflect.apply(ref[name as never], ref, args);
  const given = typeof name === 'string' ? `there is no method ${inspect(name)}` : 'the message names no method';
  throw new RequestFailed('failed', `${given}: write ["method", ...arguments] with one of ${methods.join(', ')}`);
}

async function send(sharding: Sharding, sent: Sent): Promise<unknown> {
  const { host, placement } = sharding;
  const { key, message, timeout } = sent;
  if (host.incarnation.core?.quorate === false)
    throw new RequestFailed('missing', `${host.incarnation.id} is cut off from the others, and has sent nothing`);
  const [ref, value] = [(outside(placement.ref) as Sharded<unknown>).of(key), decodeValue(message, host.refs)];
  const call = callIn(sharding, key, ref, value, userOf(sharding, sent));
  try {
    if (timeout === null) return void (await multicast(ref, value).delivered);
    if (call) return await call();
    return (await ask(ref, value, { replies: 'one', timeout }))[0]?.value;
  } catch (error) {
    if (call && (error as Partial<AskFailed>).mayHaveTakenEffect) throw new RequestFailed('uncertain', String(error));
    const isOpen = (error instanceof AskFailed || error instanceof AskTimedOut) && error.mayHaveTakenEffect;
    if (isOpen || (error instanceof ShardLost && error.maybeDone)) throw new RequestFailed('uncertain', error.message);
    throw error;
  }
}
