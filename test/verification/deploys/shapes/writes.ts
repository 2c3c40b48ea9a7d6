/** Draws the writes of the load, and makes each in the shape of its process's release. */
import { chance, integer, pick, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { cardOf, fieldsOf, type Numbers } from './fields.js';
import type { Types } from './program.js';
import { type Release, type TypeName, typeNames } from './releases.js';

/** A write, and what its caller was told. */
export interface Write {
  readonly id: string;
  /** The method that it calls. */
  readonly kind: 'patch' | 'assign' | 'row' | 'price' | 'send' | 'copy';
  readonly type: TypeName;
  readonly key: string;
  readonly numbers: Numbers;
  readonly row?: number;
  /** The copy that a send or a transaction writes. */
  readonly to?: string;
  /** Undefined while it is unknown. */
  outcome?: 'confirmed' | 'refused';
  /** The number of writes that had begun when it was confirmed. */
  confirmedAt?: number;
}

/** Only the first writes touch these, so they stay in an old version until a migration. */
export const coldKeys = ['cold0', 'cold1'];
const hotKeys = ['k0', 'k1', 'k2'];
const kinds = ['patch', 'patch', 'assign', 'assign', 'row', 'row', 'price', 'send', 'copy', 'copy'] as const;
/** Cold objects hold the first values, and the others compete for all. */
const handlesMax = 6;
/** With so many, some rows of a busy object stay in an old version. */
const rowsMax = 8;

/** The writes that give each cold object a state, a unique value and a row. They have no ids yet. */
export function firstWrites(): Omit<Write, 'id'>[] {
  return typeNames.flatMap((type) =>
    coldKeys.flatMap((key, at): Omit<Write, 'id'>[] => [
      { kind: 'patch', type, key, numbers: { handle: at + 1, rank: 1, title: 2, note: 3 } },
      { kind: 'price', type, key, numbers: { price: 4 } },
      { kind: 'row', type, key, row: 0, numbers: { amount: 5, label: 6 } },
    ]),
  );
}

/** A write of a process with this release. It writes `number`, which no other write has. */
export function drawWrite(random: SimulationRandom, release: Release, number: number): Omit<Write, 'id'> {
  const kind = pick(random, kinds);
  // each release also makes objects of its own, which later ones leave alone
  const drawKey = (): string => (chance(random, 0.9) ? pick(random, hotKeys) : `of${release.number}`);
  const drawNumbers = (type: TypeName, part: 'state' | 'row'): Numbers => {
    const free = fieldsOf(release.types[type], part).filter(({ id }) => id !== 'price' && id !== 'handle');
    return Object.fromEntries(free.filter(() => chance(random, 0.4)).map(({ id }) => [id, number]));
  };
  const key = drawKey();
  if (kind === 'copy') return { kind, type: 'cards', key, to: drawKey(), numbers: {} };
  if (kind === 'send') return { kind, type: 'cards', key, to: drawKey(), numbers: drawNumbers('copies', 'state') };
  const type = pick(random, typeNames);
  if (kind === 'price') return { kind, type, key, numbers: { price: number } };
  if (kind === 'row') return { kind, type, key, row: integer(random, 1, rowsMax), numbers: drawNumbers(type, 'row') };
  const handle = chance(random, 0.3) && { handle: integer(random, 1, handlesMax) };
  return { kind, type, key, numbers: { ...drawNumbers(type, 'state'), ...handle } };
}

/** Calls the write's method from a process. */
export function makeWrite(
  types: Types,
  release: Release,
  { id, kind, type, key, numbers, row, to }: Write,
): Promise<void> {
  const object = types[type].of(key);
  const patch = cardOf(release.types[kind === 'send' ? 'copies' : type].fields, numbers);
  if (kind === 'row') return object.row(id, row!, patch);
  if (kind === 'price') return object.price(id, numbers.price!);
  if (kind === 'send') return object.send(id, to!, patch, release.number);
  return kind === 'copy' ? object.copy(id, to!) : object[kind](id, patch);
}
