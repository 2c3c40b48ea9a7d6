/** What may happen to a deployment: the network changes, a process starts or dies, or much time passes. */
import { type World, boot, crash, linkBit, names, setCut } from './world.js';

/** A fault, by the words that name it in a course. */
export interface Fault {
  readonly name: string;
  readonly kind: 'cut' | 'start' | 'crash' | 'restart' | 'wait';
  /** The new cut, or the index of the machine. */
  readonly what: number;
}

/** The cuts that are tried: `shapes` has what real networks do, `all` has every set of one-way links. */
export type Cuts = 'shapes' | 'all';

/** The network is whole again. */
export const heal: Fault = { name: 'heal', kind: 'cut', what: 0 };

/** All faults of a deployment of this size. */
export function allFaults(machines: number, cuts: Cuts): readonly Fault[] {
  const all = Array.from({ length: machines }, (_, index) => index);
  const ofMachines = (['start', 'crash', 'restart'] as const).flatMap((kind) =>
    all.map((what) => ({ name: `${kind} ${names[what]!}`, kind, what })),
  );
  const found = [heal, ...shapes(all), ...(cuts === 'all' ? everyCut(all) : [])];
  const distinct = found.filter((one, at) => found.findIndex(({ what }) => what === one.what) === at);
  return [...distinct, ...ofMachines, { name: 'wait', kind: 'wait', what: 0 }];
}

/** Each split and each single link, in both directions (`a|bc`) and in one (`a>bc`), and each machine alone. */
function shapes(all: readonly number[]): Fault[] {
  const splits = subsets(all).map((some) => [some, all.filter((one) => !some.includes(one))] as const);
  const links = linksOf(all).map(([from, to]) => [[from], [to]] as const);
  const sides = [...splits, ...links].filter(([one, other]) => one.length > 0 && other.length > 0);
  return [
    ...sides.map(([one, other]) => cutOf(`${spell(one)}|${spell(other)}`, between(one, other) | between(other, one))),
    ...sides.map(([one, other]) => cutOf(`${spell(one)}>${spell(other)}`, between(one, other))),
    cutOf([...spell(all)].join('|'), between(all, all)),
  ];
}

function everyCut(all: readonly number[]): Fault[] {
  return subsets(linksOf(all)).map((links) =>
    cutOf(
      links.map(([from, to]) => `${names[from]!}>${names[to]!}`).join('+'),
      links.reduce((cut, [from, to]) => cut | linkBit(from, to), 0),
    ),
  );
}

function cutOf(name: string, what: number): Fault {
  return { name: `cut ${name}`, kind: 'cut', what };
}

function linksOf(all: readonly number[]): (readonly [number, number])[] {
  return all.flatMap((from) => all.filter((to) => to !== from).map((to) => [from, to] as const));
}

function between(senders: readonly number[], receivers: readonly number[]): number {
  let cut = 0;
  for (const from of senders) for (const to of receivers) if (from !== to) cut |= linkBit(from, to);
  return cut;
}

/** All subsets, the empty one first. */
export function subsets<T>(all: readonly T[]): T[][] {
  return Array.from({ length: 2 ** all.length }, (_, bits) => all.filter((_, at) => (bits >> at) & 1));
}

/** The names of machines, as one word. */
export function spell(machines: readonly number[]): string {
  return machines.map((index) => names[index]).join('');
}

/** True if the fault changes anything. */
export function isPossible(world: World, { kind, what }: Fault): boolean {
  if (kind === 'cut') return what !== world.cut;
  return kind === 'wait' || (world.machines[what]!.process === null) === (kind === 'start');
}

/** True if the fault kills a process. */
export function kills({ kind }: Fault): boolean {
  return kind === 'crash' || kind === 'restart';
}

/** Lets a fault happen. No time passes. */
export function strike(world: World, fault: Fault): void {
  const { kind, what } = fault;
  if (kind === 'cut') setCut(world, what);
  if (kills(fault)) crash(world, world.machines[what]!);
  if (kind === 'start' || kind === 'restart') boot(world, world.machines[what]!);
}
