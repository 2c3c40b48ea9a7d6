/** Holds and unfinished imports, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js copies-7`. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { Participant } from '../../../../../actors/objects/transactions/participant.js';
import { lastBackup, startRestored } from '../../../operations/backup/office.js';
import { begin, original, spawnMailers, stagedFrom } from '../../../operations/backup/staging.js';
import { partsIn, spawnPeople } from '../../../objects/porting/people.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { places } from './forms.js';

/** The rows of each imported object. */
export const notes = Array.from({ length: 9 }, (_, key) => ({ key, value: 'row' }));
/** Those of the import. */
export const terms = { id: 'kept', overwrites: true };

/** An object of several parts, with a timer and a send. */
export function partsOf(key: string) {
  const timers = [{ at: '1970-01-01T00:00:00Z', call: ['set', { hasRung: true }] }];
  return partsIn({ key, state: {}, collections: { notes }, timers, sends: [['set', { isSent: true }]] });
}

/** The program of the copy. */
export function spawnCopy(system: Ref<never>, done: string[], isDown = false) {
  const people = (place: string) => spawnPeople(system, place, { durable: true });
  return { ...spawnMailers(system, { done, isDown }), log: people('log'), snapshot: people('snapshot') };
}

/** It has each kind of work, and a decided transaction whose participant has not heard of that. */
async function busyBackup(t: ExecutionContext): Promise<string> {
  const live = await original();
  const { customers, queue } = live.node('a').actors;
  await live.until(queue.repeat('news', 'tick', { every: 3000 }));
  await begin(live, 'old');
  const settle = Reflect.get(Participant.prototype, 'settle');
  Participant.prototype.settle = () => new Promise(() => undefined);
  customers.of('flo').buy('decided').catch(String);
  await live.advance(300);
  return lastBackup(t, live).finally(() => (Participant.prototype.settle = settle));
}

/** Writes `copies/fresh`, as the restore leaves it, and `copies/used`, of a killed node that has run on it. */
export async function writeCopies(folder: string): Promise<void> {
  const t = { passed: true, teardown: (end: () => void) => void process.once('beforeExit', end) } as ExecutionContext;
  const fresh = await stagedFrom(t, await busyBackup(t));
  cpSync(fresh, join(folder, 'copies/fresh'), { recursive: true });
  const copy = await startRestored(t, [fresh], (system) => spawnCopy(system, [], true));
  await copy.advance(5000);
  const ask = askingAt(copy, 'a');
  const { system, actors } = copy.node('a');
  const parts = [...partsOf('paused'), ...['drafted', 'removed'].flatMap((key) => partsOf(key).slice(0, -1))];
  for (const place of places) {
    await ask(place, 'objects.import', { ...terms, parts });
    await copy.until(actors[place].of('removed').erase());
  }
  actors.customers.of('gus').charge('new step').catch(String);
  await ask('clock', 'hold.release', null);
  for (const [group, member] of hostOf(system).members) if (!group.startsWith('log')) snapshotSoon(member);
  await copy.advance(500);
  await ask('keyed+0of1', 'hold.release', null);
  await copy.advance(500);
  copy.stop();
  const [disk, used] = [copy.disk('a'), join(folder, 'copies/used/restored')];
  mkdirSync(used, { recursive: true });
  for (const file of disk.files()) writeFileSync(join(used, basename(file)), disk.read(file));
}
