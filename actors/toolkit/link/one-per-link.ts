/** What a tool has once for each link, however many of its objects share that link. */
import type { ToolLink } from './link.js';

/** Returns a function that gives each link one companion. That is made on first use, and the link keeps it. */
export function onePerLink<Link extends Pick<ToolLink, 'companions'>, T>(create: (link: Link) => T): (link: Link) => T {
  return (link) => link.companions.getOrInsertComputed(create, () => create(link)) as T;
}
