/** How processes, states and logs tell their version. docs/internals/disk-format.md describes the bytes. */
import { NotDecodable } from './errors.js';
import { decode } from './decoder.js';
import { encode } from './encoder.js';
import { bodyOf } from './internal.js';
import { pageMark } from './page-mark.js';
import { isCount } from './send-batch.js';
import { noRefs } from './wire-format.js';

/** The start of the page `[8, version]`. */
const pageStart = Uint8Array.of(...pageMark, 0, 0x82, 8);

/** The first chunk of a state whose version is above 0. */
export function versionPage(version: number): Uint8Array {
  return Uint8Array.of(...pageStart, ...encode(version, noRefs));
}

/** The version of the state that begins with this chunk. Throws {@link NotDecodable}. */
export function versionIn(chunk: Uint8Array): number {
  if (!pageStart.every((byte, i) => chunk[i] === byte)) return 0;
  const version = decode(chunk.subarray(pageStart.length), noRefs);
  if (isCount(version) && version > 0) return version;
  throw new NotDecodable('malformed version of a state');
}

/** The version that a switch orders; 0 if it is void, since it names another view. Throws {@link NotDecodable}. */
export function switchIn(payload: Uint8Array, view: number | undefined): number {
  const said = decode(bodyOf(payload), noRefs);
  if (!Array.isArray(said) || !isCount(said[0])) throw new NotDecodable('malformed switch of versions');
  return said[1] === view ? said[0] : 0;
}

/** Stands for a failed switch among a log's thrown positions. The position itself may be that of the next view. */
export function failedSwitchAt(position: number): number {
  return 2 ** 48 + position;
}

/** What a process says of itself. */
export interface Announcement {
  /** The versions that it can run, those of its states, and those at which its logs begin. */
  readonly runs: readonly number[];
  readonly uses: readonly number[];
  readonly logs: readonly number[];
  readonly waitsForWord?: boolean;
  /** The version to which somebody has told it to switch, in this view. */
  readonly told?: number;
  /** The version to which it has upgraded all its states on trial, or why it could not. */
  readonly rehearsed?: number;
  readonly failure?: string | undefined;
  /** Why it serves nothing: it cannot run a version that it uses, and something holds up the switch. */
  readonly standstill?: string;
  /** How many members the group had before the first with a newer version came, if it has seen that. */
  readonly size?: number;
}

/** Reads an announcement. Throws {@link NotDecodable}. */
export function announcementIn(payload: Uint8Array): Announcement {
  const said = Object(decode(bodyOf(payload), noRefs)) as Announcement;
  if ([said.runs, said.uses, said.logs].every((list) => Array.isArray(list) && list.every(isCount))) return said;
  throw new NotDecodable('malformed announcement of versions');
}
