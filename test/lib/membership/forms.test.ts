/** A list that is read into a map names each key once. */
import test from 'ava';
import { forms } from '../../../lib/membership/forms.js';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import type { WireCodec } from '../../../lib/wire/schema.js';
import { configWith } from './succession.js';

function twoOf<T>(value: T): Map<string, T> {
  return new Map(['first', 'other'].map((name) => [name, value]));
}

/** Writes a value, and reads it with the name `first` in place of `other`. */
function readDamaged<T>(form: WireCodec<T>, value: T): T {
  const w = new Writer();
  form.write(w, value);
  const bytes = Buffer.from(w.take());
  bytes.write('first', bytes.indexOf('other'));
  return form.read(new Reader(bytes));
}

test("a configuration with a group's turn twice is refused", (t) => {
  const config = { ...configWith(5), turns: twoOf(1) };
  t.throws(() => readDamaged(forms.config, config), { instanceOf: Malformed, message: /turn twice/ });
});

test("a ledger with a group's record twice is refused", (t) => {
  const ledger = { groupRecords: twoOf({ former: [], isWhole: true, forcedAt: 0 }), ended: [] };
  t.throws(() => readDamaged(forms.ledger, ledger), { instanceOf: Malformed, message: /record twice/ });
});
