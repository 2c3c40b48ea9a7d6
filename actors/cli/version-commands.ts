/** `nact-groups versions`: which version of its function a group runs, and the word to switch. */
import type { CommandContext } from './operating.js';

/** Prints where the deploy of a group, or of sharded actors, stands. */
export async function showVersions(context: CommandContext, name: string): Promise<void> {
  const versions = await context.ask(name, 'versions.show', null);
  const { current, nodes, unneeded, waiting } = versions;
  const lines = [
    `'${name}' runs ${current === null ? 'no version yet' : `version ${current}`}${waiting ? `; ${waiting}` : ''}.`,
    ...Object.entries(nodes).map(([node, runs]) => `  ${node} has ${runs.join(', ')}`),
    ...unneeded.map((version) => `The function of version ${version} may go: no running process needs it.`),
  ];
  await context.say(lines, { name, ...versions });
}

/** Switches to the newest version. */
export async function switchVersions(context: CommandContext, name: string): Promise<void> {
  const version = await context.ask(name, 'versions.switch', null);
  await context.say(`'${name}' runs version ${version}.`, { event: 'switched', name, version });
}
