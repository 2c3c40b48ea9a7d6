/** Turns a part of an import into effects, by the rules that hold for a method's writes. It reads nothing that is stored. */
import { InvalidOption } from '../../groups/api/index.js';
import { checkName } from '../../groups/errors/checks.js';
import type { ImportPart, Versioned } from '../../groups/admin/object-records.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import { withDefaults } from '../model/defaults.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Replaced } from '../model/schema.js';
import { pausedAt, pausedSendAt } from '../replica/paused-letters.js';
import { type Effect, weightOf, type Write } from '../replica/records/shard.js';
import { isOfVersion } from '../replica/rows/renewing.js';
import { definitionOf, RowCodec } from '../replica/rows/row-codec.js';

/** A part in the version of some code. */
export interface Contents {
  readonly writes: readonly Write[];
  /** They store the state, and the paused timers and sends. */
  readonly effects: readonly Effect[];
}

/** Runs `upgrade` and the functions of indexes. Throws if the type cannot take the part. */
export function contentsOf(type: ObjectType, code: Code, part: ImportPart): Contents {
  const { key, state, timers, sends } = part;
  const { codec } = type.env;
  const { inboxMax } = type.limits;
  if (Math.max(timers.length, sends.length) > inboxMax)
    throw new InvalidOption(`${type.title(key)} has more than ${inboxMax} timers or sends: raise inboxMax`);
  const effects = timers.map(({ name, at, every, call }): Effect => {
    if (name !== undefined || every !== undefined) checkName("a timer's name", name);
    return { kind: 'after', at: pausedAt(at), call: pack(codec, codec.decode(call)), name, every };
  });
  for (const call of sends)
    effects.push({
      kind: 'after',
      at: pausedSendAt,
      call: pack(codec, codec.decode(call)),
      name: undefined,
      every: undefined,
    });
  const writes = writesOf(type, code, part);
  if (state) effects.push({ kind: 'state', data: stateOf(type, code, part, state) });
  const bytes = weightOf([writes, effects]);
  type.checkSize(key, 'the state, timers and sends, or a row', bytes, type.bytesMax, 'leave something out');
  return { writes, effects };
}

/** A guess at a missing version could skip an upgrade, or run one twice. */
function withVersion(type: ObjectType, { version: own = 0 }: Code, given: Versioned): Packed {
  const [version, value] = type.env.codec.decode(given) as [number | null, unknown];
  if (version !== null) return given;
  if (own === 0) return pack(type.env.codec, [0, value]);
  throw new InvalidOption(`it has no "version": add "version":${own} if it has the present shape of '${type.name}'`);
}

function valueIn({ env }: ObjectType, { defaults }: Pick<Code, 'defaults'>, data: Packed): unknown {
  return withDefaults(env.codec, (unpack(env.codec, data) as [number, unknown])[1], defaults);
}

/** A value of the present version is new here. So it may have no field that its schema does not know, unless the user says so. */
function replacedBy({ keepsUnknown = false }: ImportPart): Replaced {
  return { has: () => keepsUnknown };
}

function stateOf(type: ObjectType, code: Code, part: ImportPart, given: Versioned): Packed {
  const { key } = part;
  const versioned = withVersion(type, code, given);
  const state = isOfVersion(type, code, versioned)
    ? type.states.admit(code, key, valueIn(type, code, versioned), replacedBy(part))
    : type.stateIn(versioned, key, code);
  const data = type.stored(code, state);
  type.checkSize(key, 'the state', sizeOf(data), type.limits.stateBytesMax, 'raise stateBytesMax');
  type.indexFunctions.get(code.version ?? 0)?.check(key, state, data);
  return data;
}

function writesOf(type: ObjectType, code: Code, part: ImportPart): Write[] {
  return part.rows.map(([collection, rowKey, given]) => {
    const codec = new RowCodec(type, part.key, collection, code);
    const versioned = withVersion(type, code, given);
    if (isOfVersion(type, code, versioned))
      return codec.writeOf(rowKey, valueIn(type, definitionOf(type, collection, code), versioned), replacedBy(part));
    return codec.writeOf(...codec.rowIn([codec.storedKey(rowKey), versioned]));
  });
}
