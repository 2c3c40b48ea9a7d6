/**
 * Generated histories of objects that are removed and made again. All data of a call has its *token*, and belongs to the
 * life of its object in which the call has last begun from nothing.
 */
import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { environment } from '../../../../../actors/index.js';
import { callAs, CallFailed, collection, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../../actors/groups/admin/admin-endpoint.js';
import type { TestDomain } from '../../../../../actors/testkit/index.js';
import {
  chance,
  createRandom,
  fork,
  integer,
  pick,
  type SimulationRandom,
} from '../../../../../transport/simulation/random.js';
import { domainOf, never, upTo } from '../../../objects/scripted.js';
import { lastBackup } from '../office.js';
import { filesBelow, limits } from './kit.js';

/** A run that takes this long outlasts its caller. In milliseconds. */
const slowMillis = 1700;
const props = { durable: true, shards: 2, timeout: 1500, timeLimit: 3_600_000, attempts: 2 };

/** One object, and the number of its removals. */
interface Subject {
  readonly key: string;
  readonly story: string[];
  life: number;
}

interface Call {
  readonly subject: Subject;
  readonly way: 'key' | 'plain' | 'send' | 'relay';
  readonly hasSteps: boolean;
  readonly isAfresh: boolean;
  /** So many further runs throw, and so many are slow. */
  failures: number;
  slowRuns: number;
  hangs?: boolean;
  life?: number;
  /** The life in which its last run has thrown. */
  failedIn?: number | undefined;
  /** How often it has begun from nothing. */
  begins: number;
  /** That count when a caller has got an outcome after which it must not begin again. */
  beginsMax?: number;
  readonly results: Set<string>;
}

const groups = ['subjects+0of2', 'subjects+1of2'];

const tokenOf = (number: number): string => `<call ${number}>`;

function sleep(system: Ref<never>, millis: number): Promise<void> {
  return new Promise((resolve) => environment(system).after(millis, resolve));
}

function spawnSubjects(system: Ref<never>, node: string, calls: Map<string, Call>, subjects: Map<string, Subject>) {
  const definition = defineObject({
    state: () => '',
    emits: '',
    collections: { rows: collection<string, string>() },
    methods: {
      async work(ctx, token: string): Promise<string> {
        const call = calls.get(token)!;
        const begin = (): string => {
          call.life = call.subject.life;
          return `${token} ${++call.begins}`;
        };
        const made = call.hasSteps ? await ctx.step('begin', begin) : begin();
        if (call.hasSteps) await ctx.step('go on', () => made);
        if (call.hangs) await ctx.step('late', () => made).then(() => ctx.step('hang', () => never));
        if (call.slowRuns-- > 0) await sleep(system, slowMillis);
        call.failedIn = call.failures > 0 ? call.subject.life : undefined;
        if (call.failures-- > 0) throw call.isAfresh ? ctx.afresh(new Error(made)) : new Error(made);
        // what a retry writes belongs to the new object
        ctx.state = call.life === call.subject.life ? made : '';
        ctx.emit(ctx.state);
        ctx.collections.rows.set(ctx.state, ctx.state);
        return made;
      },
      async relay(_, key: string, number: number): Promise<string> {
        return (await objects.of(key).work(tokenOf(number))).slice(1);
      },
      close(ctx, life: number): string {
        const subject = subjects.get(ctx.key)!;
        subject.life = Math.max(subject.life, life + 1);
        ctx.remove();
        return '<last words>';
      },
    },
  });
  const objects = spawnObjects(system, definition, 'subjects', { ...props, replica: node !== 'a' });
  return objects;
}

/** The node `a` only calls. */
class History {
  readonly calls = new Map<string, Call>();
  readonly subjects = new Map<string, Subject>();
  domain!: TestDomain<ReturnType<typeof spawnSubjects>>;

  /** Plays the story of one object. Resolves with the numbers of its calls that can be retried. */
  async play(key: string, random: SimulationRandom): Promise<number[]> {
    const subject: Subject = { key, story: [], life: 0 };
    const keyed: number[] = [];
    let removal = Promise.resolve();
    this.subjects.set(key, subject);
    for (const step of upTo(integer(random, 4, 9))) {
      if (step > 1 && chance(random, subject.life === 0 ? 0.35 : 0.08)) {
        await removal;
        removal = this.#remove(subject);
      } else if (keyed.length > 0 && chance(random, 0.7)) {
        void this.attempt(pick(random, keyed), chance(random, 0.4));
      } else {
        const number = this.calls.size;
        const call = newCall(subject, random);
        this.calls.set(tokenOf(number), call);
        if (call.way === 'key' || call.way === 'relay') keyed.push(number);
        void this.attempt(number, false);
      }
      const pause = pick(random, [0, 0, 3, 50, 400, 1800, 2500]);
      subject.story.push(`${pause} ms`);
      if (pause > 0) await sleep(this.domain.node('a').system, pause);
    }
    await removal;
    return keyed;
  }

  async attempt(number: number, isRepetition: boolean): Promise<void> {
    const token = tokenOf(number);
    const call = this.calls.get(token)!;
    const { key, story } = call.subject;
    const { actors } = this.domain.node('a');
    const caller = call.way === 'plain' ? {} : { idempotencyKey: `${number}`, isRepetition };
    story.push(`${isRepetition ? 'repeat' : 'try'} ${number}`);
    if (call.way === 'send') return dispatch(actors.of(key), ['work', token]);
    try {
      const result =
        call.way === 'relay'
          ? await callAs(actors.of(`relay ${number}`), caller).relay(key, number)
          : await callAs(actors.of(key), caller).work(token);
      call.results.add(result);
      call.beginsMax ??= call.begins;
    } catch (error) {
      if (!(error instanceof CallFailed) && call.hasSteps && !call.isAfresh) call.beginsMax ??= call.begins;
    }
  }

  /** An operator retries some of the failed calls and sends. */
  async retryFailed(group: string, random: SimulationRandom): Promise<void> {
    const operator = operatorWithin(hostOf(this.domain.node('a').system));
    const { rows } = await operator.ask(group, 'failed.list', { offset: 0 });
    const chosen = rows.filter(() => chance(random, 0.5));
    await Promise.all(chosen.map(({ id }) => operator.ask(group, 'failed.retry', { id })));
  }

  /** The errors in the failed lists. */
  async listedErrors(): Promise<string[]> {
    const operator = operatorWithin(hostOf(this.domain.node('a').system));
    const lists = await Promise.all(groups.map((group) => operator.ask(group, 'failed.list', { offset: 0 })));
    return lists.flatMap(({ rows }) => rows.map(({ why }) => why));
  }

  async #remove({ key, life, story }: Subject): Promise<void> {
    const object = callAs(this.domain.node('a').actors.of(key), { idempotencyKey: `close ${life}` });
    story.push('remove');
    for (let isDone = false; !isDone;) isDone = await object.close(life).then(Boolean, () => false);
  }
}

function newCall(subject: Subject, random: SimulationRandom): Call {
  return {
    subject,
    way: pick(random, ['key', 'key', 'key', 'key', 'plain', 'send', 'relay'] as const),
    hasSteps: chance(random, 0.75),
    isAfresh: chance(random, 0.15),
    failures: pick(random, [0, 1, 1, 2, 3, Infinity]),
    slowRuns: pick(random, [0, 0, 1, 1, 2]),
    begins: 0,
    results: new Set(),
  };
}

/** Ten seconds with an operator, a split and, for even seeds, crashes. */
async function disturb(history: History, seed: number, random: SimulationRandom): Promise<void> {
  const { domain } = history;
  const splitAt = integer(random, 1, 20);
  const split = (node: string): Promise<void> => domain.node(node).actors.split(0);
  for (const round of upTo(20)) {
    await domain.advance(integer(random, 300, 700));
    for (const group of groups) history.retryFailed(group, random).catch(String);
    // b may crash before its request has left
    if (round === splitAt)
      split('b')
        .catch(() => split('a'))
        .catch(String);
    if (seed % 2 === 1 || round % 6 > 0) continue;
    const victim = ['b', 'c', 'd'][round / 6 - 1]!;
    domain.crash(victim);
    await domain.join(victim);
  }
}

function faultsIn(backup: string, calls: Map<string, Call>, listedErrors: readonly string[]): string[] {
  return [...calls].flatMap(([token, { subject, ...call }]) => {
    const hasEnded = (call.life ?? Infinity) < subject.life;
    const hasReturned = call.results.size > 0;
    // the journal of a failed caller keeps what it was told
    const mayStay = call.way === 'relay' && (call.failures >= 0 || !hasReturned);
    const error = listedErrors.find((why) => why.includes(token));
    const isListed = call.way === 'send' && call.failedIn === subject.life && error !== undefined;
    const copies = backup.split(token).length - 1;
    // a send that has failed after the last removal keeps its argument and its error, and nothing of its journal
    const copiesMax = isListed ? 2 : 0;
    const faults = [
      hasEnded && !mayStay && copies > copiesMax && `is in the backup ${copies} times`,
      isListed && (copies < 2 || !backup.includes(error)) && 'has lost its argument or its error',
      !hasEnded && call.way === 'key' && [...call.results].some((result) => !backup.includes(result)) && 'is lost',
      (call.results.size > 1 || call.begins > (call.beginsMax ?? Infinity)) && 'has run again',
    ];
    return faults.flatMap((fault) =>
      fault ? `${token} ${fault}: ${JSON.stringify(call)} ${subject.story.join()}` : [],
    );
  });
}

/** Plays one seed, and takes a backup while some retries run. */
export async function checkLives(t: ExecutionContext, seed: number): Promise<void> {
  const random = createRandom(seed);
  const history = new History();
  const { calls, subjects } = history;
  const domain = await domainOf(t, {
    seed,
    nodes: ['a', 'b', 'c', 'd'],
    groups: { directory: 'data', limits },
    spawn: (system, node) => spawnSubjects(system, node, calls, subjects),
  });
  history.domain = domain;
  await domain.expectConverged();
  const stories = Promise.all(upTo(150).map((n) => history.play(`object ${n}`, fork(random))));
  await disturb(history, seed, random);
  const keyed = await domain.until(stories, 120_000);
  // sends that still wait would stay
  await domain.advance(15_000);
  for (const [number = -1] of keyed.filter(() => chance(random, 0.3))) {
    const call = calls.get(tokenOf(number));
    if (call?.way !== 'key') continue;
    call.hangs = true;
    void history.attempt(number, false);
  }
  await domain.advance(500);
  const listedErrors = await domain.until(history.listedErrors());
  const files = filesBelow(await lastBackup(t, domain)).map((path) => readFileSync(path));
  const backup = Buffer.concat(files).toString('latin1');
  t.deepEqual(faultsIn(backup, calls, listedErrors), []);
  t.true(backup.includes('subjects+1of2'), 'the split has taken place');
  t.false(backup.includes('<last words>'));
  t.true([...calls.values()].filter(({ life = Infinity, subject }) => life < subject.life).length > 50);
}
