/**
 * Pins let a mutant survive a renaming. Its text alone cannot: with other names, `if (isForeign)` fits hundreds of places.
 *
 * An *address* holds no name. It is the shape of a unit (see tokens.ts) and a token's number in it. The unit is the smallest
 * around the token whose shape no other unit of the library has. A *pin* holds the address of a mutant's place, and for each
 * name or string of the replacement the address of a *witness*: a token of the library that had the same text. Whatever
 * the witness is called today, the replacement calls it too.
 *
 * The runner's `--rewrite` writes the pins to pins.txt. A pin whose unit or mutant has been edited since then is
 * not found any more, and does nothing.
 */
import type { Mutant } from './list.js';
import { type Code, hashOf, type Module, parse, type Token } from './tokens.js';

/** What a mutant does, without what it is called and what finds it. */
export type Edit = Pick<Mutant, 'file' | 'find' | 'replace'>;

/** A range of characters. */
export interface Place {
  readonly module: Module;
  readonly start: number;
  readonly end: number;
}

/**
 * Pins by {@link keyOf} their mutants. A pin is a list of words: the place's address as `SHAPE:NUMBER`, its length in
 * tokens, and the witnesses' addresses. These leave out the shape if it is that of the place; `-` is no witness.
 */
export type Pins = ReadonlyMap<string, readonly string[]>;

/** White space does not count. Any other change to a mutant's texts parts it from its pin. */
export function keyOf({ file, find, replace }: Edit): string {
  return hashOf(JSON.stringify([file, find, replace].map((text) => text.replace(/\s/g, ''))));
}

/** Reads the text of pins.txt. */
export function parsePins(text: string): Pins {
  const rows = text.split('\n').filter((line) => /^\w/.test(line));
  return new Map(rows.map((line) => line.split(' ')).map(([key = '', ...pin]) => [key, pin]));
}

/** The text of pins.txt. */
export function formatPins(pins: Pins): string {
  const rows = [...pins].map(([key, pin]) => `${key} ${pin.join(' ')}\n`).sort();
  return `# The runner of the mutants writes this with --rewrite; pins.ts explains it.\n${rows.join('')}`;
}

/** A replacement in its place. */
export interface Splice {
  readonly place: Place;
  readonly replace: string;
  readonly mutated: Module;
  /** The names and strings of the replacement, as tokens of `mutated`. */
  readonly names: readonly Token[];
}

/** Puts a replacement in a place, and parses the result. */
export function splice(place: Place, replace: string): Splice {
  const { module, start, end } = place;
  const { text } = module.source;
  const mutated = parse(module.file, text.slice(0, start) + replace + text.slice(end));
  const isNew = (token: Token): boolean => token.start >= start && token.end <= start + replace.length;
  return { place, replace, mutated, names: mutated.tokens.filter((token) => token.kind !== 'syntax' && isNew(token)) };
}

// Making a pin ----------------------------------------------------------------------------------------------------

/** The pin of a replacement in a place. Undefined if the place cuts a token in two, or if no unit around it is unique. */
export function makePin(code: Code, place: Place, replace: string): string[] | undefined {
  const { module, start, end } = place;
  const first = module.tokens.findIndex((token) => token.start >= start);
  const last = module.tokens.findLastIndex((token) => token.end <= end);
  const before = module.source.text.slice(start, module.tokens[first]?.start);
  const after = module.source.text.slice(module.tokens[last]?.end, end);
  const address = addressOf(code, module, first, last);
  if (address === undefined || last < first || !/^\s*,?\s*$/.test(before + after)) return undefined;

  const [shape] = address.split(':') as [string];
  const unit = code.unitsOf(shape)[0]?.unit ?? { first, end: last };
  const { mutated, names } = splice(place, replace);
  const witnesses = names.map((name) => {
    if (name.text === 'hit') return '-';
    const found = candidatesFor(code, place, mutated, name).find((each) => addressOf(code, each.module, each.index));
    if (found === undefined) return '-';
    const isInUnit = found.module === module && found.index >= unit.first && found.index < unit.end;
    return isInUnit ? String(found.index - unit.first) : (addressOf(code, found.module, found.index) ?? '-');
  });
  return [address, String(last + 1 - first), ...witnesses];
}

function addressOf(code: Code, module: Module, first: number, last = first): string | undefined {
  const unit = module.units.find(
    (each) => each.first <= first && last < each.end && code.unitsOf(each.shape).length === 1,
  );
  return unit && `${unit.shape}:${first - unit.first}`;
}

/**
 * The tokens that could be the witness of a name, the best first. Two types may have properties of one name, of which a
 * renaming changes one. So the best witness of `m.state` is another `m.state`, and among those the nearest.
 */
function candidatesFor(code: Code, place: Place, mutated: Module, name: Token): { module: Module; index: number }[] {
  const leadOf = ({ tokens }: Module, index: number): string =>
    [tokens[index - 2]?.text, tokens[index - 1]?.text].join(' ');
  const lead = leadOf(mutated, mutated.tokens.indexOf(name));
  const [far, unlike] = [1e7, 1e8];
  const candidatesIn = (module: Module) =>
    module.tokens.flatMap(({ kind, text, start, end }, index) => {
      if (kind !== name.kind || text !== name.text) return [];
      // a variable is declared before the place, so a use after it may be of another one
      const distance = Math.max(0, place.start - start, (end - place.end) * (kind === 'variable' ? 100 : 1));
      const isAlike = kind === 'variable' || leadOf(module, index) === lead;
      return [{ module, index, cost: (module === place.module ? distance : far) + (isAlike ? 0 : unlike) }];
    });
  const own = candidatesIn(place.module);
  const suffices = name.kind === 'variable' || (name.kind === 'string' && own.length > 0);
  const all = suffices || own.some(({ cost }) => cost < far) ? own : code.modulesWith(name.text).flatMap(candidatesIn);
  return all.sort((one, other) => one.cost - other.cost);
}

// Following a pin -------------------------------------------------------------------------------------------------

/** The token at an address. A unit in the mutant's own file comes first, which spares parsing all others. */
function tokenAt(code: Code, file: string, address: string): { module: Module; index: number } | undefined {
  const [shape = '', number] = address.split(':');
  const module = code.module(file);
  const own = module?.units.filter((unit) => unit.shape === shape).map((unit) => ({ module, unit })) ?? [];
  const [found, ...twins] = own.length > 0 ? own : code.unitsOf(shape);
  if (found === undefined || twins.length > 0) return undefined;
  return { module: found.module, index: found.unit.first + Number(number) };
}

/** The place that a pin names. Undefined if no unit has its shape any more, or several have. */
export function pinnedPlace(code: Code, edit: Edit, [address = '', length]: readonly string[]): Place | undefined {
  const found = tokenAt(code, edit.file, address);
  if (found === undefined) return undefined;
  const { module, index } = found;
  const [first, last] = [module.tokens[index], module.tokens[index + Number(length) - 1]] as [Token, Token];
  // a last comma is no token
  const hasComma = edit.find.trimEnd().endsWith(',') && last.text !== ',' && module.source.text[last.end] === ',';
  return { module, start: first.start, end: last.end + Number(hasComma) };
}

/** A replacement in today's names. A name without a witness stays. */
export function translate(code: Code, { place, replace, names }: Splice, pin: readonly string[]): string {
  const [address = '', , ...witnesses] = pin;
  if (names.length !== witnesses.length) return replace;
  const today = names.map(({ text }, at) => {
    const witness = (witnesses[at] ?? '-').replace(/^\d+$/, (number) => address.replace(/\d+$/, number));
    const found = witness === '-' ? undefined : tokenAt(code, place.module.file, witness);
    return found?.module.tokens[found.index]?.text ?? text;
  });
  // from the end, so that the ranges of the others hold
  return names.reduceRight((text, { start, end, isImplied }, at) => {
    if (isImplied) return text;
    const value = today[at] as string;
    const key = names[at - 1]?.isImplied ? (today[at - 1] as string) : value;
    const name = key === value ? key : `${key}: ${value}`;
    return `${text.slice(0, start - place.start)}${name}${text.slice(end - place.start)}`;
  }, replace);
}
