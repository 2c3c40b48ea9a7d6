/**
 * Until the switch, `previous` gets the calls of new processes. Its schema refuses a field of the new shape. Without one of its
 * own, such a field would be confirmed, and then be overwritten by `upgrade` (rule SC7).
 */
import type { Codec } from '../../api/index.js';
import { isSame, pack, unpack } from '../../common/packing.js';
import type { Code } from './code.js';
import { Comparison, type Field, partAt, type Path, spell, withoutField, withPart } from './fields.js';
import { conform, Violation } from './schema.js';

/** One commit of such code. */
interface Change {
  readonly key: string;
  readonly code: Code;
  readonly before: unknown;
  readonly after: unknown;
}

/** A field that the change writes, and that `next` knows, although its `upgrade` ignores it. */
export function overwrittenIn(codec: Codec, next: Code, { key, code, before, after }: Change): Violation | undefined {
  const { schema } = next;
  if (!schema) return undefined;
  const comparison = new Comparison();
  comparison.merge(after, before);
  const areSame = (one: unknown, other: unknown): boolean => isSame(pack(codec, [one]), pack(codec, [other]));
  const upgraded = (state: unknown): unknown =>
    next.upgrade?.(unpack(codec, pack(codec, state)) as never, { key, version: code.version ?? 0 });
  const isOverwritten = (path: Path): boolean => {
    const value = partAt(after, path);
    try {
      const result = upgraded(after);
      const others = [withoutField(after, path), withPart(after, path, () => '\0')];
      if (areSame(partAt(result, path), value) || !others.every((other) => areSame(result, upgraded(other))))
        return false;
      const kept = conform(
        codec,
        schema,
        withPart(result, path, () => value),
      );
      const isOwn = (each: Field): boolean => spell(each.path) === spell(path.slice(0, each.path.length));
      return !(kept instanceof Violation) && areSame(partAt(kept.value, path), value) && !kept.unknown.some(isOwn);
    } catch {
      // the next read reports an upgrade that fails
      return false;
    }
  };
  const added = comparison.stripped.map(({ path }) => path);
  // a borrowed schema has filled the new fields already. Without any, those that were there are the old code's own
  const path = next.upgrade && [...added, ...(code.schema ? comparison.changed : [])].find(isOverwritten);
  return path && new Violation(path, partAt(after, path), 'upgrade would overwrite it at the switch');
}
