/** Checks the props of `spawnSharded`, and fills in their defaults. */
import { hostname } from 'node:os';
import { inspect } from 'node:util';
import { messageOf } from '../../transport/errors.js';
import { keepsOnDisk } from '../groups/host/options/durability.js';
import { guardedLabel } from './label.js';
import { encodeValue } from '../storage/codec/values.js';
import { claimsFrom } from '../groups/host/options/claims.js';
import type { RefCodec } from '../storage/codec/wire-format.js';
import type { Runtime } from '../groups/host/runtime/runtime.js';
import { checkedFlag, checkKeys, type ResolvedOptions } from '../groups/host/options/options.js';
import { InvalidOption } from '../groups/errors/errors.js';
import type { SharedSettings } from './placement/state.js';
import type { ShardLayer } from './layer.js';
import type { KeyedFunc, ShardedProps } from './types.js';
import { type Version, versionsIn } from '../groups/host/callbacks/versioning.js';
import { shardsMax } from '../../lib/limits.js';

const replicasMax = 9;
/** Leaves room for a shard's number and a deletion marker in the name of a group. */
const nameLengthMax = 200;

/** The props with their defaults. */
export interface Settings
  extends
    Omit<SharedSettings, 'isDurable'>,
    Pick<ShardedProps<unknown>, 'initialState' | 'initialStateFunc' | 'snapshotEvery'> {
  /** Set for objects. */
  readonly layer: ShardLayer<unknown> | undefined;
  /** The oldest first. */
  readonly versions: readonly Version<ShardedProps<unknown>>[];
  readonly name: string;
  readonly isHost: boolean;
  /** A process that holds no shards takes it from the hosts: see node/keeping.ts. */
  isDurable: boolean;
  readonly isImmutable: boolean;
  readonly isPacked: boolean;
  readonly digests: number;
  /** Never throws. It is `String` itself if the keys have no label. */
  readonly label: (key: string) => string;
  /** The failure domains of this node. */
  readonly zone: string;
  readonly machine: string;
}

const propNames = Object.keys({
  initialState: 1,
  initialStateFunc: 1,
  shards: 1,
  replicas: 1,
  replica: 1,
  spreadBy: 1,
  durable: 1,
  snapshotEvery: 1,
  immutable: 1,
  waitForHolders: 1,
  moves: 1,
  rebalanceAfter: 1,
  label: 1,
  packed: 1,
  digests: 1,
  restore: 1,
  version: 1,
  previous: 1,
  switchWhen: 1,
  compare: 1,
} satisfies Record<keyof ShardedProps<unknown>, 1>);

/** Throws {@link InvalidOption}. */
export function settingsOf(
  { options, refs, runtime }: { options: ResolvedOptions; refs: RefCodec; runtime: Pick<Runtime, 'machine'> },
  name: string,
  f: KeyedFunc<unknown, unknown>,
  props: ShardedProps<unknown>,
  layer?: ShardLayer<unknown>,
): Settings {
  checkKeys(`the sharded actors ${inspect(name)}`, props, propNames);
  if (typeof name !== 'string' || name.length > nameLengthMax)
    throw new InvalidOption(`sharded actors need a name of up to ${nameLengthMax} characters, not ${inspect(name)}`);
  const { initialState, initialStateFunc, snapshotEvery, label } = props;
  if (initialStateFunc !== undefined && typeof initialStateFunc !== 'function')
    throw new InvalidOption(`initialStateFunc must be a function of { key }, not ${inspect(initialStateFunc)}`);
  if (label !== undefined && typeof label !== 'function')
    throw new InvalidOption(`label must be a function of a key, not ${inspect(label)}`);
  if (props.restore !== undefined && typeof props.restore !== 'function')
    throw new InvalidOption(`restore must be a function of a state, not ${inspect(props.restore)}`);
  const isHost = checkedFlag('replica', props.replica ?? true) && !options.isScript;
  const waitsForHolders = checkedFlag('waitForHolders', props.waitForHolders ?? true);
  const hasDirectory = options.directory !== undefined;
  // durable shards always wait for their disks
  const isDurable = keepsOnDisk(props.durable, { hasDirectory, suitsDisk: waitsForHolders });
  const settings = {
    ...{ name, initialState, initialStateFunc, snapshotEvery, isHost, layer },
    // the inspector compares with `String` to learn that keys are no secrets
    label: label === undefined || label === String ? String : guardedLabel(label),
    versions: versionsIn(name, f, props, {
      stated: [['initialState', 'initialStateFunc'], ['restore'], ['immutable']],
      inherited: [],
    }),
    shards: wholeNumber('shards', props.shards ?? 64, 1, shardsMax),
    replicas: wholeNumber('replicas', props.replicas ?? 3, 1, replicasMax),
    isDurable: checkedFlag('durable', isDurable),
    isImmutable: checkedFlag('immutable', props.immutable ?? false),
    isPacked: checkedFlag('packed', props.packed ?? false),
    waitsForHolders,
    digests: wholeNumber('digests', props.digests ?? 0, 0, Number.MAX_SAFE_INTEGER),
    moves: wholeNumber('moves', props.moves ?? 4, 1, shardsMax),
    rebalanceAfter: wholeNumber('rebalanceAfter', props.rebalanceAfter ?? 30_000, 0, 2 ** 40),
    zone: isHost ? zoneOf(options, props.spreadBy) : '',
    machine: runtime.machine ?? hostname(),
  };
  checkDisk(options, settings);
  if (settings.isPacked) checkPacked(settings, props);
  checkInitial(refs, settings);
  return settings;
}

/** Both halves of a split share their states for a while, and comparisons know only groups of one shard. */
function checkPacked({ name, versions, digests }: Settings, { compare }: ShardedProps<unknown>): void {
  if (versions.every(({ immutable, restore }) => immutable && !restore) && compare === false && digests === 0) return;
  throw new InvalidOption(
    `'${name}' is packed: say immutable: true and compare: false, and remove restore and digests`,
  );
}

function wholeNumber(prop: string, value: number, least: number, most: number): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  throw new InvalidOption(`${prop} must be a whole number from ${least} to ${most}, not ${inspect(value)}`);
}

function zoneOf(options: ResolvedOptions, field: string | undefined): string {
  if (field === undefined) return '';
  if (typeof field !== 'string')
    throw new InvalidOption(`spreadBy must be the name of a field of metadata, not ${inspect(field)}`);
  const metadata = claimsFrom(options.metadata)?.metadata ?? {};
  if (Object.hasOwn(metadata, field)) return metadata[field] as string;
  throw new InvalidOption(
    `spreadBy names the field '${field}', which this node lacks: start it with groups({ metadata: { ${field}: '…' } })`,
  );
}

function checkInitial(refs: RefCodec, { name, initialState }: Settings): void {
  try {
    encodeValue(initialState, refs);
  } catch (error) {
    throw new InvalidOption(`initialState of '${name}' cannot be sent to other processes: ${messageOf(error)}`);
  }
}

function checkDisk(
  options: ResolvedOptions,
  { name, isDurable, isHost, waitsForHolders, snapshotEvery }: Settings,
): void {
  if (snapshotEvery !== undefined) wholeNumber('snapshotEvery', snapshotEvery, 1, Number.MAX_SAFE_INTEGER);
  if (!isDurable) return;
  if (!waitsForHolders)
    throw new InvalidOption(`'${name}' is durable, so its shards always wait for their disks: remove waitForHolders`);
  if (isHost && options.directory === undefined)
    throw new InvalidOption(
      `'${name}' is durable, so its node needs a directory: groups({ domain, directory: '/srv/shop/data' }). ` +
        'A script says groups({ script: true }), and another process that only calls says replica: false',
    );
}
