/** The fields of generated shapes. Each holds a number, in a form that a release may change. */

/** How a field stores its number. */
export type Form = 'number' | 'text' | 'list' | 'nested';

/** One field in one release. */
export interface Field {
  /** Stays the same through all releases, and in both types. `rank` is indexed, and `handle` is unique. */
  readonly id: string;
  readonly part: 'state' | 'row';
  readonly name: string;
  readonly form: Form;
  /** It stores its number times this. No schema can see a change of it. */
  readonly unit: number;
  /** The number that its default stands for. No write has it. */
  readonly initial: number;
}

/** A state, a row or a patch, by the names of its fields. */
export type Card = Record<string, unknown>;

/** Numbers by the ids of their fields. */
export type Numbers = Readonly<Record<string, number>>;

/** A number as the field stores it. */
export function encode({ form, unit }: Field, number: number): unknown {
  const value = number * unit;
  return { number: value, text: String(value), list: [value], nested: { value } }[form];
}

/** The number in a value of the field. */
export function decode({ form, unit }: Field, stored: unknown): number {
  return Number(form === 'nested' ? (stored as Card).value : stored) / unit;
}

/** Those of the numbers that have one of these fields, in its shape. */
export function cardOf(fields: readonly Field[], numbers: Numbers): Card {
  const given = fields.filter(({ id }) => id in numbers);
  return Object.fromEntries(given.map((field) => [field.name, encode(field, numbers[field.id]!)]));
}

/** The numbers in those of the fields that a card has. */
export function numbersIn(fields: readonly Field[], card: Card): Numbers {
  const given = fields.filter(({ name }) => name in card);
  return Object.fromEntries(given.map((field) => [field.id, decode(field, card[field.name])]));
}

/** The fields of states, or those of rows. */
export function fieldsOf({ fields }: { readonly fields: readonly Field[] }, part: Field['part']): Field[] {
  return fields.filter((field) => field.part === part);
}
