/**
 * Finds the calls of keyed actors that block their shards. A holder logs them, and reports them to all processes, so that
 * each can say why a call is late. A quick call costs two readings of the clock.
 */
import { inspect } from 'node:util';
import { nameOf } from '../../../lib/ids.js';
import { isPromise } from '../../groups/host/callbacks/calls.js';
import { shardOf } from '../keys.js';
import type { LayerPort } from '../layer.js';
import type { SlowCall } from '../placement/state.js';
import type { KeyedFunc } from '../types.js';
import { spreadMillis, tellPlacement } from './key-meter.js';
import type { LocalShard } from './local-shard.js';
import type { HeardCall } from './shard-parts/slow-calls.js';
import { knownPlacement, labelOf, shardFor, type Sharding } from './sharding.js';

/** A call is slow if it takes this long, or if the messages behind it would at its pace. In milliseconds. */
const slowMillis = 250;
/** The same for a layer's method, which may well wait for I/O. */
const slowMethodMillis = 1000;
/** `explain` shows a call for this long after its last report. One that hangs is reported at least twice as often. */
const shownMillis = 60_000;
/** A hash with so many values tells keys apart that have the same label. */
const hashes = 2 ** 16;

/** The function with a stopwatch. A timer runs only after it has been slow or has returned a promise. */
export function timed(f: KeyedFunc<unknown, unknown>, shardingOf: () => Sharding): KeyedFunc<unknown, unknown> {
  return (state, message, ctx) => {
    const sharding = shardingOf();
    const since = sharding.host.runtime.now();
    let result: unknown;
    try {
      result = f.call(ctx, state, message, ctx);
      return isPromise(result) ? follow(sharding, ctx.key, since, Promise.resolve(result)) : result;
    } finally {
      if (!isPromise(result) && sharding.host.runtime.now() - since >= slowMillis)
        note(sharding, ctx.key, since, false);
    }
  };
}

function follow(sharding: Sharding, key: string, since: number, result: Promise<unknown>): Promise<unknown> {
  const { slowCalls } = shardFor(sharding, key);
  const call = slowCalls.begin(key, since);
  const end = (): void => {
    slowCalls.end(call);
    if (call.noted > 0 || sharding.host.runtime.now() - since >= slowMillis) note(sharding, key, since, false);
  };
  result.then(end, end);
  pollSoon(sharding);
  return result;
}

type Run = Parameters<LayerPort['timeRun']>[0];

/** Times a layer's method. A shard shows only one slow run, so one that ends must not hide an older one that hangs. */
export function timeRun(sharding: Sharding, run: Run, isOver: boolean): void {
  if (!isOver) return pollSoon(sharding);
  if (sharding.host.runtime.now() - run.since < slowMethodMillis) return;
  const oldest = sharding.settings.layer?.monitor?.oldestRun(shardFor(sharding, run.key).number);
  if (!oldest || !sharding.notedRuns.has(oldest)) noteRun(sharding, run, false);
}

function noteRun(sharding: Sharding, run: Run, isRunning: boolean): void {
  const { runtime } = sharding.host;
  const millis = runtime.now() - run.since;
  const noted = sharding.notedRuns.get(run) ?? 0;
  if (isRunning && millis < noted + Math.min(noted || slowMethodMillis, shownMillis / 2)) return;
  sharding.notedRuns.set(run, millis);
  note(sharding, run.key, runtime.now() - millis, isRunning, run.method);
}

function pollSoon(sharding: Sharding): void {
  const { runtime } = sharding.host;
  sharding.slowPoll ??= runtime.after(slowMillis + spreadMillis(sharding), () => poll(sharding), 'background');
}

/** Notes each running call whose time has doubled, and reports what is new. */
function poll(sharding: Sharding): void {
  const { host, shards, unreported } = sharding;
  for (const { slowCalls, head } of shards) {
    const { running } = slowCalls;
    const { member } = head;
    if (!running || !member) continue;
    const millis = host.runtime.now() - running.since;
    const isNews = millis >= running.noted + Math.min(running.noted, shownMillis / 2);
    if (!isNews || millis * (1 + member.mailbox.length) < slowMillis) continue;
    running.noted = millis;
    note(sharding, running.key, running.since, true);
  }
  const runs = shards.flatMap(({ number }) => sharding.settings.layer?.monitor?.oldestRun(number) ?? []);
  for (const run of runs) noteRun(sharding, run, true);
  if (unreported.size > 0) tellPlacement(sharding, { kind: 'slow', calls: [...unreported.values()] });
  unreported.clear();
  sharding.slowPoll = undefined;
  if ((runs.length > 0 || shards.some(({ slowCalls }) => slowCalls.running)) && !sharding.end) pollSoon(sharding);
}

function callOf(sharding: Sharding, key: string, since: number, isRunning: boolean): SlowCall {
  const { runtime, incarnation } = sharding.host;
  const [shard, millis] = [shardFor(sharding, key).number, Math.round(runtime.now() - since)];
  return { label: labelOf(sharding, key), hash: shardOf(key, hashes), shard, node: incarnation.id, millis, isRunning };
}

function note(sharding: Sharding, key: string, since: number, isRunning: boolean, method?: string): void {
  const { host, settings } = sharding;
  const call = { ...callOf(sharding, key, since, isRunning), ...(method && { method }) };
  const text = `shard ${call.shard} of '${settings.name}' is slow: ${spelled(call)}. Make it quicker, or move its work to a job`;
  if (call.millis >= slowMillis) host.notes.note('warn', `slow key ${settings.name}`, text, { group: settings.name });
  takeSlowCall(sharding, call);
  sharding.unreported.set(call.shard, call);
  pollSoon(sharding);
}

/** Remembers the last slow call of each holder of a shard. */
export function takeSlowCall(sharding: Sharding, call: SlowCall): void {
  const shard = sharding.shards[call.shard];
  if (!shard) return;
  shard.slowCalls.hear({ ...call, at: sharding.host.runtime.now() }, (earlier) => isShown(sharding, shard, earlier));
}

/** True if a slow call is recent, and its node still holds the shard. */
function isShown(sharding: Sharding, { head }: LocalShard, { at, node }: HeardCall): boolean {
  const holders = knownPlacement(sharding)?.slots[head.number]?.holders;
  return sharding.host.runtime.now() - at < shownMillis && holders?.includes(node) === true;
}

/** The slow call that runs in a shard, or else the last that has ended within so many milliseconds. */
export function slowCallOf(sharding: Sharding, shard: LocalShard, within = shownMillis): SlowCall | undefined {
  const calls = shard.slowCalls.heard.filter((call) => isShown(sharding, shard, call));
  const now = sharding.host.runtime.now();
  const running = calls.find(({ isRunning }) => isRunning);
  if (running) return { ...running, millis: Math.round(running.millis + now - running.at) };
  return calls.find(({ at }) => now - at < within);
}

/** A call in words. */
export function spelled({ label, node, millis, isRunning, method }: SlowCall): string {
  const what = method ? `method ${inspect(method)}` : 'function';
  return `the ${what} of key ${inspect(label)} ${isRunning ? 'has been running for' : 'took'} ${millis} ms at ${nameOf(node)}`;
}

/** Why a call has timed out, if a user's function is the cause. `isDelivered`: the shard has it, and nobody has replied. */
export function whyLate(sharding: Sharding, shard: LocalShard, key?: string, isDelivered = false): string | undefined {
  const { running } = shard.slowCalls;
  const call = running
    ? callOf(sharding, running.key, running.since, true)
    : slowCallOf(sharding, shard, 3 * (slowMillis + spreadMillis(sharding)));
  const isOwn = key !== undefined && call?.hash === shardOf(key, hashes);
  if (call && !call.method) return `${isOwn ? 'the actor is slow' : 'the shard is blocked'}: ${spelled(call)}`;
  if (key === undefined || !isDelivered) return undefined;
  return `key ${inspect(labelOf(sharding, key))} has never answered, and no slow function is known: does it call ctx.reply?`;
}
