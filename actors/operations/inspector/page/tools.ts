/** The kinds of tools, by the names of their groups. */

/** The tools whose contents the page can show. */
export type ShownTool = 'jobs' | 'map' | 'locks';

const words: Readonly<Record<string, string>> = {
  jobs: 'Queue',
  map: 'Map',
  locks: 'Locks and leaders',
  limits: 'Rate limits',
  topics: 'Topics',
};

/** The kind of tool that a group is, if the page can show its contents. */
export function toolOf(group: string): ShownTool | undefined {
  return /^tools\.(?:(jobs|map)\.|(locks)$)/.exec(group)?.slice(1).join('') as ShownTool | undefined;
}

/** A type or a tool as its user has named it, and its kind in words. */
export function titleOf(group: string): { readonly kind: string; readonly title: string } {
  const [, tool, name] = /^tools\.(\w+)(?:\.(.+))?$/s.exec(group) ?? [];
  if (tool === undefined) return { kind: 'Objects', title: group };
  const isNamed = name !== undefined && (tool === 'jobs' || tool === 'map');
  return {
    kind: Object.hasOwn(words, tool) ? (words[tool] ?? '') : 'Tool',
    title: isNamed ? name : group.slice('tools.'.length),
  };
}
