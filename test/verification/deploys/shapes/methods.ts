/** The methods of one type in one release. Each adds its write to the object's `log`, so the oracle knows their order. */
import type { Collection, ObjectContext, ObjectRef } from '../../../../actors/objects/index.js';
import { type Card, cardOf, type Field, fieldsOf, numbersIn } from './fields.js';
import type { Release, TypeName } from './releases.js';

/** A write, and the release whose code has taken it. */
export type Entry = readonly [id: string, release: number];

/** A state in any shape. */
export type State = Card & { log: Entry[] };

/** The context of each method. */
export type Context = Omit<ObjectContext<State>, 'collections'> & {
  readonly collections: { readonly lines: Collection<number, Card> };
};

/** A `patch` has the shape of the release that has made it. */
export interface Methods {
  /** Changes the state in place. */
  patch(this: void, ctx: Context, id: string, patch: Card): void;
  /** Assigns a whole state, which has only the fields that this code knows. */
  assign(ctx: Context, id: string, patch: Card): void;
  /** The same for a row, which it reads first. */
  row(ctx: Context, id: string, row: number, patch: Card): Promise<void>;
  /** Its argument has the same unit in all releases. */
  price(ctx: Context, id: string, price: number): void;
  /** Sends a patch of that release to a copy. */
  send(ctx: Context, id: string, to: string, patch: Card, release: number): void;
  /** Takes such a send. It converts a patch of an earlier release, since nobody could repeat a refused send. */
  deliver(ctx: Context, id: string, patch: Card, release: number): void;
  /** A transaction that writes the card's fields to a copy, in the shape that this release has for copies. */
  copy(ctx: Context, id: string, to: string): Promise<void>;
  /** Its other half. The caller's `versions` of both types only serve to count situations. */
  take(ctx: Context, id: string, patch: Card, versions: readonly number[]): void;
}

/** What methods need of their process. */
export interface Surroundings {
  copyOf(ctx: Context, key: string): ObjectRef<State, Methods>;
  /** Counts a situation. */
  note(what: string, detail: string): void;
}

/** The methods of a type. */
export function methodsOf(release: Release, type: TypeName, around: Surroundings): Methods {
  const [fields, rowFields] = [fieldsOf(release.types[type], 'state'), fieldsOf(release.types[type], 'row')];
  const versions = Object.values(release.types).map(({ version }) => version);
  const write = (ctx: Context, id: string, patch: Card = {}): void => {
    Object.assign(ctx.state, patch).log.push([id, release.number]);
  };
  const knownIn = (known: readonly Field[], card: Card, id: string): Card => {
    const isNew = (name: string): boolean => name === `new${release.number + 1}`;
    if (Object.keys(card).some(isNew)) around.note('rewrites by old code of a value with a new field', id);
    return cardOf(known, numbersIn(known, card));
  };
  return {
    patch: write,
    assign(ctx, id, patch) {
      ctx.state = { ...knownIn(fields, ctx.state, id), ...patch, log: [...ctx.state.log, [id, release.number]] };
    },
    async row(ctx, id, row, patch) {
      const { lines } = ctx.collections;
      lines.set(row, { ...knownIn(rowFields, (await lines.get(row)) ?? {}, id), ...patch });
      write(ctx, id);
    },
    price: (ctx, id, price) => write(ctx, id, cardOf(fields, { price })),
    send(ctx, id, to, patch, from) {
      ctx.send(around.copyOf(ctx, to)).deliver(id, patch, from);
      write(ctx, id);
    },
    deliver(ctx, id, patch, from) {
      const earlier = release.history[from]?.types[type];
      if (from !== release.number) around.note(`sends that met ${earlier ? 'newer' : 'older'} code`, id);
      write(ctx, id, earlier ? cardOf(fields, numbersIn(earlier.fields, patch)) : patch);
    },
    async copy(ctx, id, to) {
      const copied = release.types.copies.fields.filter((field) => release.copied.includes(field.id));
      await around.copyOf(ctx, to).take(id, cardOf(copied, numbersIn(fields, ctx.state)), versions);
      write(ctx, id);
    },
    take(ctx, id, patch, theirs) {
      if (theirs.every((version, at) => version !== versions[at]))
        around.note('transactions that met both sides of a switch', id);
      write(ctx, id, patch);
    },
  };
}
