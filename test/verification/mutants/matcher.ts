/**
 * Finds the one place of a mutant in the compiled library. It never guesses: only the mutant's own text in its own file
 * counts, or its pin (see pins.ts). If the two disagree, that is an error.
 */
import ts from 'typescript';
import { type Edit, keyOf, type Pins, pinnedPlace, type Place, type Splice, splice, translate } from './pins.js';
import type { Code, Module } from './tokens.js';

/** A mutant's place, and its texts in today's names. */
export interface Match extends Edit {
  readonly place: Place;
  /** The whole file with the change made. */
  readonly mutated: string;
}

/** Finds a mutant. Throws, with the reason, unless it has exactly one place and its replacement can run there. */
export function match(code: Code, pins: Pins, edit: Edit): Match {
  const pin = pins.get(keyOf(edit)) ?? [];
  const pinned = pin.length > 0 ? pinnedPlace(code, edit, pin) : undefined;
  const module = code.module(edit.file);
  const exact = module === undefined ? [] : placesOf(module, edit.find);
  const same = exact.find((each) => each.module === pinned?.module && each.start === pinned.start);
  if (pinned !== undefined && exact.length > 0 && same === undefined) {
    const remedy = `if the text is right, remove ${keyOf(edit)} from pins.txt`;
    throw new Error(`the text is at ${linesOf(exact)}, but its pin at ${linesOf([pinned])}; ${remedy}`);
  }
  const place = same ?? pinned ?? onlyOne(code, edit, exact);

  const written = splice(place, edit.replace);
  const replace = pinned === undefined ? edit.replace : translate(code, written, pin);
  const mutated = checked(code, replace === edit.replace ? written : splice(place, replace));
  const today = place.module.source.text.slice(place.start, place.end);
  const find = exact.length > 0 ? edit.find : edit.find.replace(edit.find.trim(), () => today);
  return { place, file: place.module.file, find, replace, mutated };
}

function onlyOne(code: Code, { file, find }: Edit, places: readonly Place[]): Place {
  const [place, ...others] = places;
  if (others.length > 0) throw new Error(`the text is not unique, and no pin decides: ${linesOf(places)}`);
  if (place !== undefined) return place;
  const what = code.texts.has(file) ? `the text is not in ${file}` : `there is no file ${file}`;
  const elsewhere = code.modulesWith(find.trim()).flatMap((module) => placesOf(module, find));
  throw new Error(`${what}, and no pin fits${elsewhere.length > 0 ? `; is it ${linesOf(elsewhere)}?` : ''}`);
}

function linesOf(places: readonly Place[]): string {
  return places
    .map(({ module, start }) => `${module.file}:${module.source.getLineAndCharacterOfPosition(start).line + 1}`)
    .join(', ');
}

/** White space, comments and a last comma. */
const filler = /(?:\s|\/\/.*|\/\*[^]*?\*\/|,(?=\s*[)\]}]))*/y;

/** Where a text is, without the white space around it: character by character if that is unique, else token by token. */
function placesOf(module: Module, find: string): Place[] {
  const { text } = module.source;
  const tokens = module.tokens.filter((token) => !token.isImplied);
  const cutsName = (at: number): boolean => /^[\w$]{2}$/.test(text.slice(Math.max(0, at - 1), at + 1));
  const isCode = ({ start, end }: Place): boolean => tokens.some((token) => token.start < end && token.end > start);
  const verbatim: Place[] = [];
  for (let at = text.indexOf(find); at >= 0 && find !== ''; at = text.indexOf(find, at + 1)) {
    const start = at + find.length - find.trimStart().length;
    const place = { module, start, end: start + find.trim().length };
    if (!cutsName(place.start) && !cutsName(place.end) && isCode(place)) verbatim.push(place);
  }
  if (verbatim.length === 1) return verbatim;

  const skip = (from: number): number => ((filler.lastIndex = from), filler.test(find), filler.lastIndex);
  const begin = skip(0);
  const byTokens = tokens.flatMap(({ start }, first) => {
    let at = begin;
    for (let index = first, token = tokens[index]; token !== undefined; token = tokens[++index]) {
      // the text of a template may begin with white space
      if (!find.startsWith(token.text, at)) at = skip(at);
      if (!find.startsWith(token.text, at)) break;
      at += token.text.length;
      if (skip(at) === find.length) return [{ module, start, end: token.end }];
    }
    return [];
  });
  return byTokens.length >= verbatim.length ? byTokens : verbatim;
}

/**
 * The text of the mutated file. Throws if the replacement does not parse, or uses a name that is gone: any test would
 * fail then, and the mutant would count as found.
 */
function checked(code: Code, { place, replace, mutated, names }: Splice): string {
  if (!replace.includes('hit()')) throw new Error('the new text does not call hit()');
  const { source } = mutated;
  const options = { allowJs: true, noLib: true, noResolve: true, types: [] };
  const host = { ...ts.createCompilerHost(options), getSourceFile: () => source };
  const program = ts.createProgram([source.fileName], options, host);
  const [fault] = program.getSyntacticDiagnostics();
  if (fault !== undefined) {
    const why = ts.flattenDiagnosticMessageText(fault.messageText, ' ');
    throw new Error(`the new text does not parse at ${linesOf([place])}: ${why}`);
  }
  const checker = program.getTypeChecker();
  for (const { kind, text, start } of names) {
    if (kind === 'string' || text === 'hit' || text in globalThis) continue;
    const isKnown =
      kind === 'variable'
        ? checker.resolveName(text, nodeAt(source, start), ts.SymbolFlags.Value | ts.SymbolFlags.Alias, false)
        : hasProperty(code, place.module, text);
    if (!isKnown) throw new Error(`the new text uses the ${kind} ${text}, which is unknown at ${linesOf([place])}`);
  }
  return source.text;
}

function nodeAt(node: ts.Node, position: number): ts.Node {
  return node.forEachChild((child) => (position < child.end ? nodeAt(child, position) : undefined)) ?? node;
}

function hasProperty(code: Code, own: Module, name: string): boolean {
  const isIn = (module?: Module) => module?.tokens.some(({ kind, text }) => kind === 'property' && text === name);
  if (isIn(own) || [Math, Object, [], '', new Map()].some((builtIn) => name in Object(builtIn))) return true;
  return [...code.texts].some(([file, text]) => text.includes(name) && isIn(code.module(file)));
}
