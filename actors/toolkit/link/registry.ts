/** The links of each system. A link is made when a tool first needs it, and all users of its group share it. */
import { digestOf, environment, type Environment, InvalidOption } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { invalid } from '../../groups/errors/checks.js';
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

/** A kind of tool. */
export interface ToolKind<M extends Machine> {
  readonly noun: string;
  /** The group that all names share. A process never leaves it. If absent, each name has a group of its own. */
  readonly group?: string;
  /** Absent if the tool has a link of its own. */
  readonly create?: () => M;
  /** Makes a link of another kind: one that goes on at every side of a partition, or one to shards. */
  readonly own?: (env: Environment, group: string, durable: boolean) => ToolLink<M>;
  /** True if the tool is durable wherever its process has a `directory`, unless it says `durable: false`. */
  readonly suitsDisk?: boolean;
  /** The options that all replicas must share, in words. */
  readonly rule?: string;
  /** Offers the actions of a shared group to operators. Called for each object that has a replica. */
  readonly serve?: (link: ToolLink<M>) => void;
}

/** The open links of one node. */
class OpenedLinks {
  readonly byGroup = new Map<string, OpenedLink<Machine>>();
}

/** The links of a system, by group. That of a client has another key. */
export function linksOf(env: Environment): Map<string, OpenedLink<Machine>> {
  return extensionsOf(env).get(OpenedLinks).byGroup;
}

/** Returns the system's link to a group. Without `create`, the process holds no state. */
export function openLink<M extends Machine>(
  { system }: Environment,
  group: string,
  { create, own, rule = "whenCut: 'majority' and no shards" }: Omit<ToolKind<M>, 'noun'>,
  durable: boolean,
): OpenedLink<M> {
  const env = environment(system);
  const links = linksOf(env);
  const key = create || own ? group : `${group}+clients`;
  let opened = links.get(key);
  if (!opened || opened.link.over) {
    const link =
      own?.(env, group, durable) ??
      (create ? new ReplicaLink(env, group, create, durable) : new ClientLink<M>(env, group, durable));
    const finish = () => (link.mayDelayLeave && !link.calls.isEmpty ? link.drained() : undefined);
    link.listeners.add({ ended: env.onLeave(finish) });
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

/** The result tells whether a call that this process has made so far to another group of a tool is still open. */
export function watchOtherCalls(own: ToolLink): () => boolean {
  const watches: (() => boolean)[] = [];
  for (const { link } of linksOf(own.env).values()) {
    if (link.group !== own.group && !link.calls.isEmpty) watches.push(link.calls.watch());
  }
  return () => watches.some((isOpen) => isOpen());
}

/** The group of a tool that has one for each name. A digest stands for what an actor's name cannot hold. */
export function groupFor(kind: string, name: string): string {
  const plain = name.replace(/[^\w.-]/g, '_').slice(0, 100);
  return `tools.${kind}.${plain}${plain === name ? '' : `$${digestOf(name).slice(0, 24)}`}`;
}
