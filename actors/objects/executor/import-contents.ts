/** Turns a part of an import into effects, by the rules that hold for a method's writes. It reads nothing that is stored. */
import { InvalidOption } from '../../api/index.js';
import { checkName } from '../../common/checks.js';
import type { ImportPart, Versioned } from '../../common/object-records.js';
import { pack, type Packed, sizeOf } from '../../common/packing.js';
import { RowCodec } from '../replica/rows/row-codec.js';
import type { Code, Kind } from '../model/definition.js';
import { type Effect, weightOf, type Write } from '../replica/records/shard.js';
import { pausedAt, pausedSendAt } from '../replica/paused-letters.js';

/** A part in the version of some code. */
export interface Contents {
  readonly writes: readonly Write[];
  /** They store the state, and the paused timers and sends. */
  readonly effects: readonly Effect[];
}

/** Runs `upgrade` and the functions of indexes. Throws if the type cannot take the part. */
export function contentsOf(kind: Kind, code: Code, part: ImportPart): Contents {
  const { key, state, timers, sends } = part;
  const { codec } = kind.env;
  const { inboxMax } = kind.limits;
  if (Math.max(timers.length, sends.length) > inboxMax)
    throw new InvalidOption(`${kind.title(key)} has more than ${inboxMax} timers or sends: raise inboxMax`);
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
  const writes = writesOf(kind, code, part);
  if (state) effects.push({ kind: 'state', data: stateOf(kind, code, key, state) });
  const bytes = weightOf([writes, effects]);
  kind.checkSize(key, 'the state, timers and sends, or a row', bytes, kind.bytesMax, 'leave something out');
  return { writes, effects };
}

/** A guess at a missing version could skip an upgrade, or run one twice. */
function withVersion(kind: Kind, { version: own = 0 }: Code, given: Versioned): Packed {
  const [version, value] = kind.env.codec.decode(given) as [number | null, unknown];
  if (version !== null) return given;
  if (own === 0) return pack(kind.env.codec, [0, value]);
  throw new InvalidOption(`it has no "version": add "version":${own} if it has the present shape of '${kind.name}'`);
}

function stateOf(kind: Kind, code: Code, key: string, given: Versioned): Packed {
  const state = kind.stateIn(withVersion(kind, code, given), key, code);
  const data = kind.stored(code, state);
  kind.checkSize(key, 'the state', sizeOf(data), kind.limits.stateBytesMax, 'raise stateBytesMax');
  kind.schemas.get(code.version ?? 0)?.check(key, state, data);
  return data;
}

function writesOf(kind: Kind, code: Code, { key, rows }: ImportPart): Write[] {
  return rows.map(([collection, rowKey, given]) => {
    const codec = new RowCodec(kind, key, collection, code);
    const stored = codec.storedKey(rowKey);
    const [, value] = codec.rowIn([stored, withVersion(kind, code, given)]);
    return [stored, codec.storedValue(value)];
  });
}
