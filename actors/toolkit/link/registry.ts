/** The links of each system. A link is made when a tool first needs it, and all users of its group share it. */
import { digestOf, environment, type Environment, InvalidOption } from '../../index.js';
import { invalid } from '../../common/checks.js';
import { ClientLink } from './client.js';
import type { ToolLink } from './link.js';
import type { Machine } from './machine.js';
import { ReplicaLink } from './replica.js';

/** A link and the number of objects that have opened it. */
export interface OpenedLink<M extends Machine> {
  readonly link: ToolLink<M>;
  readonly durable: boolean;
  readonly rule: string;
  users: number;
}

/** A link of another kind: one that goes on at every side of a partition, or one to shards. */
export interface OwnLink<M extends Machine> {
  /** The options that all replicas must share, in words. */
  readonly rule: string;
  readonly link: (env: Environment, group: string) => ToolLink<M>;
}

const bySystem = new WeakMap<object, Map<string, OpenedLink<Machine>>>();

/** Returns the system's link to a group. Without `create`, the process holds no state. */
export function openLink<M extends Machine>(
  { system }: Environment,
  group: string,
  create: (() => M) | undefined,
  durable: boolean,
  own?: OwnLink<M>,
): OpenedLink<M> {
  const rule = own?.rule ?? "whenCut: 'majority' and no shards";
  const links = bySystem.get(system) ?? new Map<string, OpenedLink<Machine>>();
  bySystem.set(system, links);
  const key = create || own ? group : `${group}+clients`;
  let opened = links.get(key);
  if (!opened || opened.link.over) {
    const env = environment(system);
    const link =
      own?.link(env, group) ??
      (create ? new ReplicaLink(env, group, create, durable) : new ClientLink<M>(env, group, durable));
    link.listeners.add({ ended: () => links.get(key)?.link === link && links.delete(key) });
    opened = { link, durable, rule, users: 0 };
    links.set(key, opened);
  }
  if ((create ?? own ?? durable) && opened.durable !== durable) {
    throw invalid('durable', `${opened.durable}, as where this process first opened '${group}'`, durable);
  }
  if (opened.rule !== rule) {
    throw new InvalidOption(`this process has opened '${group}' with ${opened.rule}; give the same here, not ${rule}`);
  }
  opened.users += 1;
  return opened as OpenedLink<M>;
}

/** The state of a group, if the system holds a replica of it. */
export function replicaOf<M extends Machine>({ system }: Environment, group: string): M | undefined {
  return bySystem.get(system)?.get(group)?.link.machine as M | undefined;
}

/** The result tells whether a call that this process has made so far to another group of a tool is still open. */
export function watchOtherCalls(own: ToolLink): () => boolean {
  const watches: (() => boolean)[] = [];
  for (const { link } of bySystem.get(own.env.system)?.values() ?? []) {
    if (link.group !== own.group && !link.calls.isEmpty) watches.push(link.calls.watch());
  }
  return () => watches.some((isOpen) => isOpen());
}

/** The group of a tool that has one for each name. A digest stands for what an actor's name cannot hold. */
export function groupFor(kind: string, name: string): string {
  const plain = name.replace(/[^\w.-]/g, '_').slice(0, 100);
  return `tools.${kind}.${plain}${plain === name ? '' : `$${digestOf(name).slice(0, 24)}`}`;
}

/** Returns a function that gives each link one companion, made on first use. */
export function onePerLink<M extends Machine, T>(create: (link: ToolLink<M>) => T): (link: ToolLink<M>) => T {
  const known = new WeakMap<ToolLink<M>, T>();
  return (link) => {
    if (!known.has(link)) known.set(link, create(link));
    return known.get(link) as T;
  };
}
