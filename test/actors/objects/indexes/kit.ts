/** Objects whose state a test sets, with any indexes. The node `z` only calls. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import {
  defineObject,
  type IndexDefinition,
  type IndexPage,
  type ObjectContext,
  type ObjectProps,
  type RowKey,
  spawnObjects,
} from '../../../../actors/objects/index.js';
import { partsOf, type ShardState } from '../../../../actors/sharding/shard/state.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { environment } from '../../../../actors/index.js';
import { thawed } from '../cold/thaw.js';
import { domainOf, upTo } from '../scripted.js';

/** The state. */
export interface Card {
  a?: RowKey | undefined;
  b?: RowKey | undefined;
  note?: string;
}

/** The objects. */
export type Cards = ReturnType<ReturnType<typeof program>>;

interface Here {
  readonly cards: Cards;
  readonly node: string;
  readonly sleep: (millis: number) => Promise<void>;
}

type Script = (ctx: ObjectContext<Card>, here: Here) => unknown;

const scripts: ((ctx: never, here: never) => unknown)[] = [];

/** The argument with which `act` and `transact` run this function. */
export function script(f: Script): number {
  return scripts.push(f) - 1;
}

/** An index. */
export const byA = ({ a }: Card): RowKey | undefined => a;
/** Another. */
export const byB = ({ b }: Card): RowKey | undefined => b;

/** What differs between programs. */
export interface Variant {
  readonly indexes: Record<string, IndexDefinition<Card>>;
  readonly unique?: Variant['indexes'];
  readonly version?: number;
  readonly upgrade?: (card: Card) => Card;
  readonly previous?: Variant;
}

/** The function that spawns the objects in a node. */
export function program(variant: Variant, props: ObjectProps = {}) {
  return (system: Ref<never>, node: string) => {
    const sleep = (millis: number) => new Promise<void>((resolve) => environment(system).after(millis, resolve));
    const act = (ctx: unknown, number: number): unknown =>
      scripts[number]?.(ctx as never, { cards, node, sleep } as never);
    const base = defineObject({
      state: (): Card => ({}),
      atomic: ['transact'],
      indexes: variant.indexes,
      methods: { set: (ctx, card: Card) => void (ctx.state = card), remove: (ctx) => ctx.remove(), act, transact: act },
    });
    const codeOf = ({ previous, ...rest }: Variant): typeof base => ({
      ...base,
      ...rest,
      previous: previous && codeOf(previous),
    });
    const cards = spawnObjects(system, codeOf(variant), 'cards', { shards: 4, replica: node !== 'z', ...props });
    return cards;
  };
}

/** The keys of a page, in one text. */
export function keysOf(page: unknown): string {
  return (page as IndexPage<Card>).items.map(({ key }) => key).join(' ');
}

/** Starts a holder and a caller, unless the options name others. */
export async function started(
  t: ExecutionContext,
  props: ObjectProps = {},
  options: Partial<TestDomainOptions<Cards>> = {},
  variant: Variant = { indexes: { x: byA } },
) {
  const domain = await domainOf(t, {
    nodes: ['a', 'z'],
    spawn: program(variant, props),
    ...options,
    groups: { ...(props.durable && { directory: 'data' }), ...options.groups },
  });
  const cards = (): Cards => (domain.nodes.find(({ name }) => name === 'z') ?? domain.nodes[0]!).actors;
  const set = (key: string, card: Card): Promise<void> => domain.until(cards().of(key).set(card));
  return {
    domain,
    cards,
    set,
    /** Makes the objects k1 and so on. */
    fill: (count: number, cardOf = (n: number): Card => ({ a: n, b: -n })) =>
      domain.until(Promise.all(upTo(count).map((n) => cards().of(`k${n}`).set(cardOf(n))))),
    keys: async (range = {}, name = 'x') => keysOf(await domain.until(cards().index(name).list(range))),
    coordinator: async (key = 'any') =>
      (await domain.until(
        cards()
          .of(key)
          .act(script((_, { node }) => node)),
      )) as string,
    /** The keys of the indexes' rows at a holder. */
    rows: (node = 'a'): string[] =>
      [...hostOf(domain.node(node).system).members]
        .flatMap(([group, { replica }]) => (group.startsWith('cards+') ? partsOf(replica.state as ShardState) : []))
        .flatMap(({ shared }) => thawed(shared)?.items?.flatMap(({ keys }) => keys) ?? [])
        .filter((key) => /^[cxy]/.test(key)),
  };
}
