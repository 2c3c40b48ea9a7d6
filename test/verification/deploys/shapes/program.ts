/** Makes the definitions of a release, with schemas, rows, an index and a unique value, and spawns them. */
import type { Ref } from 'nact';
import { z } from 'zod';
import {
  collection,
  defineObject,
  type IndexFunction,
  type ObjectDefinition,
  spawnObjects,
  type SpawnedObjects,
} from '../../../../actors/objects/index.js';
import type { Spawned } from '../cluster.js';
import type { Plan } from '../plan.js';
import { type Card, cardOf, encode, type Field, fieldsOf, numbersIn } from './fields.js';
import { type Methods, methodsOf, type State, type Surroundings } from './methods.js';
import { forTypes, type Layout, type Release, type TypeName } from './releases.js';

type Indexes = Record<'byRank' | 'handle', IndexFunction<State>>;
type Definition = ObjectDefinition<State, Methods, never, unknown, Indexes>;

/** The objects of a node. */
export interface Types extends Spawned, Record<TypeName, SpawnedObjects<State, Methods, never, unknown, Indexes>> {}

/** What a seed decides about the style of its programs. */
export interface Style {
  /** Whether schemas reject the fields that they do not know, or strip them. */
  readonly isStrict: boolean;
  /** Whether `previous` is a whole definition, or has only what has changed. */
  readonly hasWholePrevious: boolean;
}

/** Spawns both types of a release. */
export function spawnRelease(
  system: Ref<never>,
  plan: Plan,
  style: Style,
  release: Release,
  note: Surroundings['note'],
): Types {
  const around: Surroundings = { note, copyOf: (ctx, key) => ctx.objects(definitions.copies).of(key) };
  const definitions: Record<TypeName, Definition> = forTypes((type) => definitionOf(release, type, style, around));
  const props = {
    shards: plan.shards,
    switchWhen: release.switchWhen,
    durable: plan.isDurable,
    ...(plan.isDurable && { snapshotEvery: plan.snapshotEvery }),
  };
  const types = forTypes((type) => spawnObjects(system, definitions[type], type, props));
  return { ...types, groups: Object.values(types) };
}

/** The compiler cannot follow shapes that a seed makes up. */
const define = defineObject as unknown as (code: object) => Definition;

function definitionOf(release: Release, type: TypeName, style: Style, around: Surroundings): Definition {
  const codeOf = (each: Release) => ({
    ...shapeOf(each.types[type], style),
    methods: methodsOf(each, type, around),
    atomic: ['copy'],
  });
  const { previous } = release.types[type];
  if (!previous) return define(codeOf(release));
  const whole = codeOf(previous);
  if (style.hasWholePrevious) return define({ ...codeOf(release), previous: define(whole) });
  // `previous` gets these three from the present definition
  const { version: _version, atomic: _atomic, ...changes } = whole;
  const { patch: _patch, ...methods } = whole.methods;
  return define({ ...codeOf(release), previous: { ...changes, methods } });
}

/** All of a definition that follows from its fields. */
function shapeOf(layout: Layout, { isStrict }: Style): Card & Pick<Layout, 'version'> {
  const object = isStrict ? z.strictObject : z.object;
  const forms = {
    number: z.number(),
    text: z.string(),
    list: z.array(z.number()),
    nested: object({ value: z.number() }),
  };
  const entriesOf = (part: Field['part']): Record<string, z.ZodType> =>
    Object.fromEntries(
      fieldsOf(layout, part).map((field) => {
        const schema: z.ZodType = forms[field.form];
        return [field.name, schema.default(encode(field, field.initial))];
      }),
    );
  const log = z.array(z.tuple([z.string(), z.number()])).default([]);
  const upgrade = (card: Card, from: { readonly version: number }): Card => {
    const earlier = layout.upgrades.find(({ version }) => version === from.version);
    if (!earlier) throw new Error(`a migration has left version ${from.version} behind`);
    return { ...cardOf(layout.fields, numbersIn(earlier.fields, card)), ...('log' in card && { log: card.log }) };
  };
  const upgrading = layout.upgrades.length > 0 && { upgrade };
  const numbersOf = (state: State) => numbersIn(layout.fields, state);
  return {
    version: layout.version,
    schema: object({ ...entriesOf('state'), log }),
    ...upgrading,
    collections: { lines: collection<number, Card>({ schema: object(entriesOf('row')), ...upgrading }) },
    indexes: { byRank: (state: State) => numbersOf(state).rank },
    unique: { handle: (state: State) => (numbersOf(state).handle! > 0 ? numbersOf(state).handle : undefined) },
  };
}
