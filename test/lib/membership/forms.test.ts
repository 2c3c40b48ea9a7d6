/** A reader refuses the names of groups where no writer puts them. */
import test from 'ava';
import { forms } from '../../../lib/membership/forms.js';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import type { WireCodec } from '../../../lib/wire/schema.js';
import { configWithVacancy } from './succession.js';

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
  const config = { ...configWithVacancy(), turns: twoOf(1) };
  t.throws(() => readDamaged(forms.config, config), { instanceOf: Malformed, message: /turn twice/ });
});

test("a ledger with a group's record twice is refused", (t) => {
  const ledger = { groupRecords: twoOf({ former: [], isWhole: true, forcedAt: 0 }), ended: [] };
  t.throws(() => readDamaged(forms.ledger, ledger), { instanceOf: Malformed, message: /record twice/ });
});

test('a roster that spells out a group of its configuration is refused', (t) => {
  const plain = configWithVacancy();
  const { id } = plain.nodes[0]!;
  const settings = { kind: 'plain', order: 'total', codec: '' } as const;
  const group = { id: 1, name: 'first', settings, view: 2, members: [{ node: id, joined: 2 }] };
  const holders = [{ id, address: 'b', bootstrapper: 1, last: 2, groups: ['other'] }];
  const config = { ...plain, groups: new Map([['first', group]]), roster: { voters: 3, vacant: [], holders } };
  t.throws(() => readDamaged(forms.config, config), { instanceOf: Malformed, message: /by its name/ });
});
