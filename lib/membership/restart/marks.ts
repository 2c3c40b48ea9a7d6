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

/** What a node later than release 0.2.0 says of itself. */
export interface Traits {
  /** The number of voters that its deployment has; 0 if the node states none. */
  readonly voters: number;
  /** True if this life follows one in the same process, and so may have states in memory. */
  readonly isReturning: boolean;
}

/** The traits as white space that goes before the other marks: a binary number between two line feeds. */
export function traitsMark({ voters, isReturning }: Traits): string {
  const digits = (2 * voters + Number(isReturning)).toString(2);
  return `\n${digits.replaceAll('0', ' ').replaceAll('1', '\r')}\n`;
}

const traitsPattern = /\n([ \r]{1,11})\n(?=\t? $)/;

/** The traits of a node; null if it runs an earlier release. */
export function traitsOf({ metadata }: Pick<NodeInfo, 'metadata'>): Traits | null {
  const digits = traitsPattern.exec(metadata)?.[1];
  if (digits === undefined) return null;
  const number = Number.parseInt(digits.replaceAll(' ', '0').replaceAll('\r', '1'), 2);
  return { voters: number >> 1, isReturning: (number & 1) === 1 };
}

/** The metadata of a life that follows one with this metadata. */
export function asReturning(metadata: string): string {
  const traits = traitsOf({ metadata });
  return traits ? metadata.replace(traitsPattern, traitsMark({ ...traits, isReturning: true })) : metadata;
}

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
