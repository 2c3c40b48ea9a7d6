/** The program of each node: real objects, whose methods execute the generated code. */
import type { Ref } from 'nact';
import { environment } from '../../../actors/index.js';
import { defineObject, type ObjectContext, spawnObjects } from '../../../actors/objects/index.js';
import { type Case, caseIdIn } from './case.js';
import { type Call, type Method, piecesOf } from './code.js';
import type { Level } from './courses.js';
import { type Entry, sumOf } from './effects.js';
import { Execution, lagMillis, type Process, type Targets, textOf } from './execution.js';

/** An order outlasts several desks that each wait in vain, and a desk outlasts two takeovers. */
const timeLimits = { orders: 10_000, desks: 2000, cells: 1000 };

/** What a node is given. */
export interface Site extends Pick<Process, 'tell'> {
  readonly node: string;
  readonly cases: ReadonlyMap<number, Case>;
  readonly holds: (level: Level) => boolean;
  /** For how many more milliseconds cells and outside services stand still. */
  readonly stall: () => number;
  /** Says that this node runs a method of that level. */
  readonly coordinates: (level: Level) => void;
}

type Context = ObjectContext<Entry[]>;

/** The objects of a node. */
export type Shop = ReturnType<typeof spawnShop>;

/** Spawns them. */
export function spawnShop(system: Ref<never>, site: Site) {
  const { after } = environment(system);
  const process: Process = {
    tell: site.tell,
    sleep: (millis) => new Promise((resolve) => after(millis + site.stall(), resolve)),
  };
  const propsOf = (level: Level) => ({
    shards: 1,
    replica: site.holds(level),
    timeLimit: timeLimits[level],
    timeout: 6 * timeLimits.orders,
    attempts: 8,
  });
  const stock = defineObject({ state: () => 0, methods: { move: (ctx, by: number) => void (ctx.state += by) } });
  const execute = (ctx: Context, it: Case, method: Method): Promise<string> =>
    new Execution(ctx, it, method, targets, process).run();
  const targets: Targets = {
    cells: spawnObjects(system, defineCell(site, process), 'cells', propsOf('cells')),
    stocks: spawnObjects(system, stock, 'stocks', propsOf('cells')),
    desks: spawnObjects(system, defineDesk(site, execute), 'desks', propsOf('desks')),
  };
  const order = defineOrder(site, execute);
  return {
    ...targets,
    orders: spawnObjects(system, order, 'orders', propsOf('orders')),
  };
}

type Execute = (ctx: Context, it: Case, method: Method) => Promise<string>;

function enter(site: Site, level: Level, { key }: Context): Case {
  site.coordinates(level);
  const it = site.cases.get(caseIdIn(key))!;
  it.runsAt(key, site.node);
  return it;
}

function defineOrder(site: Site, execute: Execute) {
  return defineObject({
    state: (): Entry[] => [],
    methods: {
      async run(ctx) {
        const it = enter(site, 'orders', ctx);
        const run = { user: ctx.user?.id, hasThrown: false };
        it.runs.push(run);
        try {
          const text = await execute(ctx, it, it.subject.program.method);
          if (it.hasEffect) it.endsAfterEffect.add(text);
          return text;
        } catch (error) {
          if (it.hasEffect) it.endsAfterEffect.add(textOf(error));
          run.hasThrown = !ctx.signal.aborted;
          throw error;
        }
      },
      post(ctx): void {
        ctx.send(this).run();
      },
      commits: (ctx) => ctx.state.length,
    },
  });
}

function defineDesk(site: Site, execute: Execute) {
  const run = (ctx: Context): Promise<string> => {
    const it = enter(site, 'desks', ctx);
    const methods = piecesOf(it.subject.program.method).filter((each) => each.op === 'method');
    return execute(
      ctx,
      it,
      methods.find(({ name }) => it.keyOf(name) === ctx.key)!,
    );
  };
  return defineObject({ state: (): Entry[] => [], methods: { run } });
}

function defineCell(site: Site, { tell, sleep }: Process) {
  const serve = async (ctx: Context, call: Call, by: string): Promise<number> => {
    const it = enter(site, 'cells', ctx);
    const { cell, method, item, fails, lags } = call;
    // equal calls have equal arguments, so they share their turns
    const text = JSON.stringify(call);
    const turn = it.nextTurn(piecesOf(it.subject.program.method).find((each) => JSON.stringify(each) === text)!);
    if (lags.includes(turn)) await sleep(lagMillis);
    else if (site.stall() > 0) await sleep(0);
    tell(it, `${cell} runs ${method}('${item}')`);
    if (fails.includes(turn)) throw new Error('down');
    if (method === 'take' && sumOf(ctx.state) === 0) throw new Error('empty');
    if (method === 'add' || method === 'take') ctx.state.push({ by, action: method, text: item });
    return sumOf(ctx.state);
  };
  return defineObject({ state: (): Entry[] => [], methods: { get: serve, add: serve, take: serve } });
}
