/**
 * Until the switch, `previous` gets the calls of new processes. Its schema refuses a field of the new shape. Without one of its
 * own, such a field would be confirmed, and then be overwritten by `upgrade` (rule SC7).
 */
import { isDeepStrictEqual } from 'node:util';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Codec } from '../../api/index.js';
import { pack, unpack } from '../../common/packing.js';
import type { Code } from './code.js';
import { Comparison, partAt, type Path, spell, withoutField, withPart } from './fields.js';
import { conform, Violation } from './schema.js';

/** Each trial of a field upgrades the whole state. */
const trialsMax = 16;

/** One commit of such code: the state as its method has got it, and as it has left it. */
interface Change {
  readonly key: string;
  readonly code: Code;
  readonly before: unknown;
  readonly after: unknown;
}

/** A field that the change writes, and that `next` knows, although its `upgrade` ignores it. */
export function overwrittenIn(codec: Codec, next: Code, change: Change): Violation | undefined {
  const { key, code, after } = change;
  const { schema } = next;
  const written = writtenBy(change);
  if (!schema || written.length === 0) return undefined;
  const upgraded = (state: unknown): unknown => {
    try {
      return next.upgrade?.(unpack(codec, pack(codec, state)) as never, { key, version: code.version ?? 0 });
    } catch {
      // for the real state, the next read reports it
      return undefined;
    }
  };
  const result = upgraded(after);
  if (result === undefined) return undefined;
  const isIgnored = (path: Path): boolean =>
    [withoutField(after, path), withPart(after, path, () => '\0')].every((other) =>
      isDeepStrictEqual(result, upgraded(other)),
    );
  const path = written
    .filter((each) => !isDeepStrictEqual(partAt(result, each), partAt(after, each)))
    .slice(0, trialsMax)
    .find(
      (each) =>
        isIgnored(each) &&
        knows(
          codec,
          schema,
          withPart(result, each, () => partAt(after, each)),
          each,
        ),
    );
  return path && new Violation(path, partAt(after, path), 'upgrade would overwrite it at the switch');
}

/** A borrowed schema has filled the new fields already. Without any schema, the fields that were there are the old code's own. */
function writtenBy({ code, before, after }: Change): Path[] {
  const comparison = new Comparison();
  comparison.merge(after, before);
  const changed = code.schema ? comparison.changed.filter((path) => partAt(after, path) !== undefined) : [];
  return [...comparison.stripped.map(({ path }) => path), ...changed];
}

/** True if the schema takes the value, and has the field at this path. */
function knows(codec: Codec, schema: StandardSchemaV1, value: unknown, path: Path): boolean {
  const result = conform(codec, schema, value);
  if (result instanceof Violation || partAt(result.value, path) === undefined) return false;
  return !result.unknown.some((field) => spell(field.path) === spell(path.slice(0, field.path.length)));
}
