/** Checks the parts or the plain rows of an import with a node's newest code. It writes nothing. */
import { InvalidOption } from '../../groups/api/index.js';
import type { ImportCheck, ImportPart, ImportWarning, PlainRow, Versioned } from '../../groups/admin/object-records.js';
import { unpack } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { contentsOf } from '../executor/import-contents.js';
import { withDefaults } from '../model/defaults.js';
import type { Code, ObjectType } from '../model/definition.js';
import { distortionsOf } from './import-coercion.js';
import { checkFit } from './import-fitting.js';
import { misfitOf, newStateOf } from './import-misfits.js';
import { RowFault, stateOfRow, type Warn } from './import-rows.js';

/** With `rows` it checks those, and gives their states. */
export function checkImport(type: ObjectType, parts: readonly ImportPart[], rows?: readonly PlainRow[]): ImportCheck {
  const { bytesMax, env } = type;
  const code = type.versions[0] as Code;
  const warnings: ImportWarning[] = [];
  const states: Versioned[] = [];
  for (const [at, item] of (rows ?? parts).entries()) {
    const kinds = new Set<string>();
    const warn: Warn = (warning) => {
      if (!kinds.has(warning.kind)) warnings.push({ ...warning, at });
      kinds.add(warning.kind);
    };
    try {
      if ('fields' in item) {
        const state = env.codec.encode([code.version ?? 0, stateOfRow(env.codec, code, item, warn)]);
        checkPart(
          type,
          code,
          { key: item.key, state, rows: [], timers: [], sends: [], hasMore: false, number: 0 },
          warn,
        );
        states.push(state);
      } else checkPart(type, code, item, warn);
    } catch (error) {
      const fault =
        error instanceof RowFault
          ? { why: error.message, column: error.column }
          : { why: summaryOf(error) + ('fields' in item ? '' : remedyOf(type, code, item)) };
      return { fault: { at, ...fault }, bytesMax, warnings: [], states: [] };
    }
  }
  return { fault: null, bytesMax, warnings, states };
}

/** An export also has the stored fields that a schema has dropped. */
function remedyOf(type: ObjectType, code: Code, part: ImportPart): string {
  try {
    checkPart(type, code, { ...part, keepsUnknown: true }, () => undefined);
    return '; delete it, or give --keep-unknown to store such fields as they are';
  } catch {
    return '';
  }
}

function checkPart(type: ObjectType, code: Code, part: ImportPart, warn: Warn): void {
  const { codec } = type.env;
  checkFit(type, code, part);
  const stored = contentsOf(type, code, part).effects.find((effect) => effect.kind === 'state');
  if (!part.state || !stored) return;
  const [, state] = unpack(codec, stored.data) as [number, unknown];
  if (!code.schema) {
    const why = misfitOf(withDefaults(codec, state, code.defaults), newStateOf(code, part.key));
    if (why !== undefined) warn({ kind: 'shape', why });
    return;
  }
  const [version, given] = codec.decode(part.state) as [number | null, unknown];
  if ((version ?? 0) !== (code.version ?? 0)) return;
  const [distortion] = distortionsOf(code.schema, withDefaults(codec, given, code.defaults), state);
  if (distortion) throw new InvalidOption(distortion.violation.describe('state', String));
}
