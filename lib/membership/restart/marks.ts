/**
 * How a domain's state says that a node has a folder, and that a group is durable. Both marks are endings of texts that
 * release 0.1.0 passes on unchanged. So nodes of that release stay in the domain, and cannot join a durable group.
 */
import type { GroupSettings, NodeInfo } from '../state.js';
import { isDivisible, divisibleMark } from '../side-marks.js';

/** Ends the metadata, which is JSON, of every node later than release 0.1.0. */
export const laterMark = ' ';
/** Ends the metadata of a node that keeps its votes on disk. */
export const folderMark = `\t${laterMark}`;
/** Ends the name of a durable group's codec. */
export const durableMark = ', durable';

/** True if the node keeps its votes on disk. */
export function hasFolder({ metadata }: Pick<NodeInfo, 'metadata'>): boolean {
  return metadata.endsWith(folderMark);
}

/** True if the node keeps a ledger, and gives it to the nodes that it lets in. */
export function keepsLedger({ metadata }: Pick<NodeInfo, 'metadata'>): boolean {
  return metadata.endsWith(laterMark);
}

/** True if the group's members keep its state on disk. */
export function isDurable({ codec }: GroupSettings): boolean {
  return codec.endsWith(durableMark);
}

/** The name of the group's codec, without the mark. */
export function codecOf(settings: GroupSettings): string {
  if (isDivisible(settings)) return settings.codec.slice(0, -divisibleMark.length);
  return isDurable(settings) ? settings.codec.slice(0, -durableMark.length) : settings.codec;
}
