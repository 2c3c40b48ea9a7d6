/**
 * The size limit of a configuration (D22). A joiner gets the whole configuration in one message, so one that outgrew
 * the message would lock every joiner out. The domain refuses the group member that would cause this instead.
 *
 * A new group is refused earlier than a new member of a group: it has to leave room for the members that other nodes
 * will add to it, and to all other groups.
 */
import { nameOf } from '../ids.js';
import { groupMembersPlanned, configBytesMax, configSpareBytes } from '../limits.js';
import { varintBytes } from '../wire/bytes.js';
import { isDurable } from './group-modes.js';
import { utf8Length } from '../wire/utf8.js';
import type { Control } from './control.js';
import { messageBytes } from './messages.js';
import { createLedger } from './restart/ledger.js';
import { holdersOf } from './roster.js';
import type { Change, Config, GroupSettings } from './configuration.js';

/** The bytes of a configuration and its ledger: now, and once each group has {@link groupMembersPlanned} members. */
interface Size {
  readonly present: number;
  readonly planned: number;
}

/** Most bytes of a group's id, a view, and a member with its rank, for the first two million configurations. */
const idBytes = 5;
const viewBytes = 3;
const memberBytes = 1 + viewBytes;
/** A former member in the ledger, without the name of its node: an incarnation and two views. */
const formerBytes = 8 + 2 * viewBytes;
const bytesMax = configBytesMax - configSpareBytes;

const sizes = new WeakMap<Config, Size>();

/** Why there is no room for one more member of a group; null if there is. */
export function whyNoRoom(m: Control, config: Config, group: string, settings: GroupSettings): string | null {
  const size = sizeOf(m, config);
  if (grown(size, m, config, group, settings) !== null) return null;
  return (
    `the list of the domain's ${config.groups.size} groups is full: a joiner can get ${configBytesMax} bytes of it, ` +
    'and more would lock new nodes out; leave other groups, or use fewer groups or shorter names'
  );
}

/** Drops the group joins that would not fit after the ones before them. These wait for the next configuration. */
export function withinRoom(m: Control, config: Config, changes: readonly Change[]): readonly Change[] {
  let size: Size | undefined;
  return changes.filter((change) => {
    if (change.kind !== 'group-join') return true;
    const next = grown(size ?? sizeOf(m, config), m, config, change.group, change.settings);
    size = next ?? size;
    return next !== null;
  });
}

/** The size with one more member of a group; null if that is too much. */
function grown(size: Size, { ledger }: Control, config: Config, name: string, settings: GroupSettings): Size | null {
  let { present, planned } = size;
  const members = config.groups.get(name)?.members.length ?? 0;
  present += memberBytes;
  if (members >= groupMembersPlanned) planned += memberBytes;
  if (members === 0) {
    present += headBytes(name, settings);
    planned += headBytes(name, settings) + groupMembersPlanned * memberBytes;
  }
  if (members === 0 && !ledger.groupRecords.has(name)) {
    if (isDurable(settings)) {
      present += groupRecordBytes(name);
      planned += groupRecordBytes(name) + groupMembersPlanned * plannedFormerBytes(config);
    }
    // a group that resumes, from a disk or from a holder, is not new
    if (planned > bytesMax && !holdersOf(config).some(({ groups }) => groups.includes(name))) return null;
  }
  return present > bytesMax ? null : { present, planned };
}

/** Adds up instead of encoding, since each configuration change that brings a member needs the size. */
function sizeOf({ ledger }: Control, config: Config): Size {
  const known = sizes.get(config);
  if (known) return known;
  const roster = config.roster && {
    ...config.roster,
    holders: holdersOf(config).map((one) => ({ ...one, groups: [] })),
  };
  const bare = { config: { ...config, groups: new Map(), roster }, ledger: { ...createLedger(), ended: ledger.ended } };
  let present = messageBytes({ kind: 'config-snapshot', configChanges: [], ...bare });
  let toCome = 0;
  for (const { name, settings, members } of config.groups.values()) {
    let bytes = 0;
    for (const { joined } of members) bytes += varintBytes(config.nodes.length - 1) + varintBytes(joined);
    present += headBytes(name, settings) + bytes;
    toCome += Math.max(0, groupMembersPlanned * memberBytes - bytes);
  }
  for (const { groups } of holdersOf(config))
    for (const name of groups) present += config.groups.has(name) ? varintBytes(config.groups.size) : textBytes(name);
  const perFormer = plannedFormerBytes(config);
  for (const [name, { former }] of ledger.groupRecords) {
    present += groupRecordBytes(name);
    for (const { node } of former) present += textBytes(nameOf(node)) + formerBytes;
    if (config.groups.has(name)) toCome += Math.max(0, groupMembersPlanned - former.length) * perFormer;
  }
  const size = { present, planned: present + toCome };
  sizes.set(config, size);
  return size;
}

/** A group without its members: id, name, kind, order, codec, view, and the number of members. */
function headBytes(name: string, { codec }: GroupSettings): number {
  return idBytes + textBytes(name) + 2 + textBytes(codec) + viewBytes + 1;
}

/** A durable group in the ledger, without its former members. */
function groupRecordBytes(name: string): number {
  return textBytes(name) + 2 + viewBytes;
}

function plannedFormerBytes({ nodes }: Config): number {
  return textBytes(nodes[0]?.name ?? '') + formerBytes;
}

function textBytes(text: string): number {
  const length = utf8Length(text);
  return varintBytes(length) + length;
}
