/** Generates the releases of two types of objects, each from the one before. */
import { chance, pick, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { type Field, fieldsOf, type Form } from './fields.js';

/** Sends and transactions go from the first to the second. */
export const typeNames = ['cards', 'copies'] as const;

/** See {@link typeNames}. */
export type TypeName = (typeof typeNames)[number];

/** One type in one release. */
export interface Layout {
  readonly version: number;
  readonly fields: readonly Field[];
  /** The versions that its `upgrade` takes, with their last fields. Without any it has no `upgrade`. */
  readonly upgrades: readonly Pick<Layout, 'version' | 'fields'>[];
  /** The release whose code is its `previous`. */
  readonly previous?: Release | undefined;
}

/** What a node runs. A release that only drops `upgrade` keeps the number of its shapes. */
export class Release {
  readonly number: number;

  constructor(
    readonly types: Readonly<Record<TypeName, Layout>>,
    /** The earlier releases, by their numbers. */
    readonly history: readonly Release[] = [],
    /** What is new in it, in words. */
    readonly changes: readonly string[] = [],
    readonly switchWhen: 'ready' | 'told' = 'ready',
  ) {
    this.number = history.length;
  }

  /** The types that have another version than in that release. */
  raisedSince(other: Release): TypeName[] {
    return typeNames.filter((type) => this.types[type].version !== other.types[type].version);
  }

  /** The types that have an `upgrade`. */
  get upgrading(): TypeName[] {
    return typeNames.filter((type) => this.types[type].upgrades.length > 0);
  }

  /** The ids of the fields that a transaction of this release copies. */
  get copied(): string[] {
    const [own, others] = typeNames.map((type) => fieldsOf(this.types[type], 'state').map(({ id }) => id));
    return own!.filter((id) => id !== 'handle' && others!.includes(id));
  }

  /** The same shapes, without `upgrade` and `previous`. */
  withoutUpgrade(): Release {
    const types = forTypes((type) => ({ ...this.types[type], upgrades: [], previous: undefined }));
    return new Release(types, this.history);
  }

  /** Its name in the story. */
  toJSON(): string {
    return `release ${this.number}, with upgrade in ${this.upgrading.join(' and ') || 'no type'}`;
  }
}

/** A change of the fields of one type. */
interface Change {
  readonly what: string;
  readonly needsVersion: boolean;
  readonly apply: (fields: readonly Field[]) => Field[];
}

const forms: readonly Form[] = ['number', 'text', 'list', 'nested'];
const kinds = ['add', 'add', 'add', 'rename', 'rename', 'retype', 'nest', 'drop'] as const;

/** Changes the unit of `price`. Transactions pass that as it is stored, so both types have to change. */
const rescaling: Change = {
  what: 'changed units',
  needsVersion: true,
  apply: (fields) => fields.map((field) => (field.id === 'price' ? { ...field, unit: 100 * field.unit } : field)),
};

/** A value for each type. */
export function forTypes<Value>(valueOf: (type: TypeName) => Value): Record<TypeName, Value> {
  return { cards: valueOf('cards'), copies: valueOf('copies') };
}

/** The release with which a run begins. */
export function firstRelease(): Release {
  const fields = [
    ...['rank', 'handle', 'price', 'title', 'note'].map((id) => newField(id, 'state', 'number', 0)),
    ...['amount', 'label'].map((id) => newField(id, 'row', 'number', 0)),
  ];
  return new Release(forTypes(() => ({ version: 0, fields, upgrades: [] })));
}

/** A release with one or two changes, in one type or in both. */
export function nextRelease(random: SimulationRandom, last: Release): Release {
  const changed = chance(random, 0.6) ? typeNames : [pick(random, typeNames)];
  const change = drawChange(random, last.types[pick(random, changed)].fields, last.number + 1);
  const isRaised = change.needsVersion || chance(random, 0.2);
  const changes = isRaised && changed.length > 1 && chance(random, 0.7) ? [change, rescaling] : [change];
  const types = forTypes((type): Layout => {
    const layout = last.types[type];
    const kept = { ...layout, previous: chance(random, 0.5) ? layout.previous : undefined };
    if (!changed.includes(type)) return kept;
    const fields = changes.reduce((all, { apply }) => apply(all), layout.fields);
    if (!isRaised) return { ...kept, fields };
    return { version: layout.version + 1, fields, upgrades: [...layout.upgrades, layout], previous: last };
  });
  const words = changes.map(({ what }) => `${what} ${isRaised ? 'with' : 'without'} a version`);
  return new Release(types, [...last.history, last], words, isRaised ? pick(random, ['ready', 'told']) : 'ready');
}

function newField(id: string, part: Field['part'], form: Form, release: number): Field {
  return { id, part, name: id, form, unit: 1, initial: -1 - release };
}

/** No name is used twice. */
function drawChange(random: SimulationRandom, fields: readonly Field[], release: number): Change {
  const kind = pick(random, kinds);
  if (kind === 'add') {
    const added = newField(`new${release}`, pick(random, ['state', 'state', 'row']), pick(random, forms), release);
    return { what: 'added fields', needsVersion: false, apply: (all) => [...all, added] };
  }
  const fixed = kind === 'drop' ? ['price', 'rank', 'handle'] : ['price'];
  const free = fields.filter(({ id }) => !fixed.includes(id));
  const rows = free.filter(({ part }) => part === 'row');
  const { id, form } = pick(random, rows.length > 0 && chance(random, 0.25) ? rows : free);
  if (kind === 'drop')
    return { what: 'dropped fields', needsVersion: false, apply: (all) => all.filter((field) => field.id !== id) };
  const replacing = (what: string, news: Partial<Field>): Change => ({
    what,
    needsVersion: true,
    apply: (all) => all.map((field) => (field.id === id ? { ...field, ...news } : field)),
  });
  if (kind === 'rename') return replacing('renamed fields', { name: `${id}In${release}` });
  if (kind === 'nest' && form !== 'nested') return replacing('nested fields', { form: 'nested' });
  const others = forms.filter((other) => other !== form && other !== 'nested');
  return replacing('changed types', { form: pick(random, others) });
}
