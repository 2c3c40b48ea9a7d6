/**
 * A day without a crash: callers flood a chain or a cycle of groups whose end is slow. Each document that the first
 * stage has applied must reach the end once, and in its caller's order.
 */
import { dispatch, type Ref } from 'nact';
import {
  ask,
  environment,
  explain,
  type GroupRef,
  groupRef,
  multicast,
  type ReplicatedContext,
  spawnReplicated,
} from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { jobs } from '../../../actors/toolkit/index.js';
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';

/** The shape of a pipeline, and how it is called. */
export interface Pipeline {
  /** The number of stages before the end. */
  readonly stages: number;
  readonly isKeyed: boolean;
  /** In a `cycle` the end sends each document back to the first stage. */
  readonly end: 'actor' | 'cycle' | 'jobs';
  readonly way: 'dispatch' | 'multicast' | 'ask';
  /** The node of the caller. The first stage lives at a and b. */
  readonly caller: 'a' | 'b' | 'c';
}

/** Draws a pipeline. */
export function pipelineOf(random: SimulationRandom): Pipeline {
  return {
    stages: integer(random, 1, 3),
    isKeyed: chance(random, 0.3),
    end: pick(random, ['actor', 'cycle', 'jobs'] as const),
    way: pick(random, ['dispatch', 'multicast', 'ask'] as const),
    caller: pick(random, ['a', 'b', 'c'] as const),
  };
}

interface Document {
  readonly n: number;
  readonly body?: Uint8Array;
  readonly isBack?: true;
}

/** Together these are more than an outbox takes. Only the last stage adds the body, which keeps a run short. */
const documents = 80;
const body = new Uint8Array(1_000_000);

/** What the stages have seen, and whether the end still takes its time. */
interface Progress {
  isSlow: boolean;
  readonly applied: Set<number>;
  readonly stored: number[];
  readonly back: Set<number>;
}

function spawnStages(system: Ref<never>, node: string, plan: Pipeline, progress: Progress): GroupRef<Document> {
  const stages: GroupRef<Document>[] = [];
  const store = async ({ n }: Document): Promise<void> => {
    while (progress.isSlow) await new Promise<void>((resolve) => environment(system).after(500, resolve));
    progress.stored.push(n);
  };
  const keep = async (count: number, document: Document, ctx: ReplicatedContext<Document>): Promise<number> => {
    await store(document);
    if (plan.end === 'cycle') ctx.send(stages[0]!, { ...document, isBack: true });
    return count + 1;
  };
  const queue = () =>
    node === 'c' ? jobs(system, 'end', store, { maxBacklog: 2 }) : jobs<Document>(system, 'end', { replica: false });
  const end = plan.end === 'jobs' ? queue() : groupRef<Document>(system, 'end');
  if (plan.end !== 'jobs' && node === 'c') spawnReplicated(system, keep, 'end', { initialState: 0 });
  for (let i = 0; i < plan.stages; i++) {
    const pass = (count: number, { n, isBack }: Document, ctx: Pick<ReplicatedContext, 'send' | 'reply'>): number => {
      (isBack ? progress.back : progress.applied).add(n);
      ctx.reply('ok');
      if (!isBack) ctx.send(stages[i + 1] ?? end, stages[i + 1] ? { n } : { n, body });
      return count + 1;
    };
    const [name, replica] = [`stage${i}`, ['ab', 'bc', 'ac'][i]!.includes(node)];
    if (plan.isKeyed) stages.push(spawnSharded(system, pass, name, { initialState: 0, shards: 2, replica }).of('key'));
    else stages.push(replica ? spawnReplicated(system, pass, name, { initialState: 0 }) : groupRef(system, name));
  }
  return stages[0]!;
}

/** Plays a pipeline. Returns what is wrong. */
export async function playPipeline(seed: number, plan: Pipeline): Promise<string | undefined> {
  const progress: Progress = { isSlow: true, applied: new Set(), stored: [], back: new Set() };
  const domain = await testDomain({ seed, spawn: (system, node) => spawnStages(system, node, plan, progress) });
  try {
    await domain.advance(3000);
    const first = domain.node(plan.caller).actors;
    const errors: unknown[] = [];
    const told = (error: unknown) => errors.push(error);
    for (let n = 0; n < documents; n++) {
      if (plan.way === 'dispatch') dispatch(first, { n });
      else if (plan.way === 'multicast') multicast(first, { n }).delivered.catch(told);
      else ask(first, { n }, { replies: 'one', timeout: 30_000 }).catch(told);
      await domain.advance(50);
    }
    progress.isSlow = false;
    const { applied, stored, back } = progress;
    const arrived = () => (plan.end === 'cycle' ? back.size : stored.length);
    for (let seconds = 0; seconds < 60 && arrived() < documents; seconds++) await domain.advance(1000);
    if (errors.length > 0) return `a caller has failed: ${String(errors[0])}`;
    if (arrived() !== documents)
      return `${applied.size} documents are confirmed, and ${arrived()} have arrived. ${explain(domain.node('a').actors).waiting.join('; ')}`;
    return stored.some((n, i) => n !== i) ? `the order is ${stored.join()}` : domain.check().violations[0]?.sentence;
  } finally {
    for (const { name } of domain.nodes) domain.crash(name);
  }
}
