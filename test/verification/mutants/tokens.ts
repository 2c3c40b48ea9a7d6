/**
 * The compiled library as tokens. The *shape* of a run of tokens is their text with all names and strings left out. So
 * a renaming changes no shape, and neither does the formatting that follows it.
 */
import { createHash } from 'node:crypto';
import ts from 'typescript';

/** A renaming may change the text of all kinds but `syntax`. */
type Kind = 'variable' | 'property' | 'string' | 'syntax';

/** One token, with its range in the text. */
export interface Token {
  readonly kind: Kind;
  readonly text: string;
  readonly start: number;
  readonly end: number;
  /** Marks the two tokens that turn the shorthand `{ a }` into `{ a: a }`. They are not in the text. */
  readonly isImplied?: true;
}

/** A statement, a member of a class or a whole module, as the tokens from `first` to before `end`. */
export interface Unit {
  readonly first: number;
  readonly end: number;
  /** A hash. */
  readonly shape: string;
}

/** One parsed file. */
export interface Module {
  readonly file: string;
  readonly source: ts.SourceFile;
  readonly tokens: readonly Token[];
  /** Each unit comes before those that contain it. */
  readonly units: readonly Unit[];
}

/** A shorter unit could have the shape of another by chance. */
const unitTokensMin = 40;

/** What lies between the names and literals of a syntax tree: comments, keywords, operators and punctuation. */
const syntax = /\/\/.*|\/\*[^]*?\*\/|\w+|[=!<>&|?+*%^-]+|\S/g;

/** A short hash, as text. */
export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 10);
}

/** Parses a file. Its tokens lack comments, and what a formatter adds to a broken line: a last comma, parentheses. */
export function parse(file: string, text: string): Module {
  const source = ts.createSourceFile('module.js', text, ts.ScriptTarget.Latest, true, ts.ScriptKind.JS);
  const tokens: Token[] = [];
  const ranges: [first: number, end: number][] = [];
  let position = 0;

  const addSyntax = (until: number): void => {
    for (const { 0: found, index } of text.slice(position, until).matchAll(syntax)) {
      if (/^\/[/*]/.test(found)) continue;
      if (/[)\]}]/.test(found) && tokens.at(-1)?.kind === 'syntax' && tokens.at(-1)?.text === ',') tokens.pop();
      tokens.push({ kind: 'syntax', text: found, start: position + index, end: position + index + found.length });
    }
    position = until;
  };
  const add = (kind: Kind, start: number, end: number): void => {
    addSyntax(start);
    if (end > start) tokens.push({ kind, text: text.slice(start, end), start, end });
    position = end;
  };
  const addName = (name: ts.Identifier, start: number): void => {
    addSyntax(start);
    if (isShorthand(name)) {
      const implied = { start, end: name.end, isImplied: true } as const;
      tokens.push({ ...implied, kind: 'property', text: name.text }, { ...implied, kind: 'syntax', text: ':' });
    }
    add(isVariable(name) ? 'variable' : 'property', start, name.end);
  };
  const visit = (node: ts.Node): void => {
    const start = node.getStart(source);
    if (ts.isIdentifier(node)) return addName(node, start);
    if (ts.isPrivateIdentifier(node)) return add('property', start, node.end);
    if (ts.isStringLiteral(node)) return add('string', start, node.end);
    if (ts.isTemplateHead(node) || ts.isTemplateMiddle(node)) return add('string', start + 1, node.end - 2);
    if (ts.isTemplateLiteralToken(node)) return add('string', start + 1, node.end - 1);
    if (ts.isLiteralExpression(node)) return add('syntax', start, node.end);
    if (isWrapping(node)) {
      addSyntax(start);
      position += 1;
      visit(node.expression);
      addSyntax(node.end - 1);
      position += 1;
    } else if ((ts.isStatement(node) && !ts.isBlock(node)) || ts.isClassElement(node)) {
      addSyntax(start);
      const first = tokens.length;
      node.forEachChild(visit);
      addSyntax(node.end);
      ranges.push([first, tokens.length]);
    } else node.forEachChild(visit);
  };

  // without the imports, which a renaming may sort anew
  position = source.statements.find((each) => !ts.isImportDeclaration(each))?.pos ?? text.length;
  const body = source.statements.filter((each) => each.pos >= position);
  body.forEach(visit);
  if (body.length > 1) ranges.push([0, tokens.length]);
  const shapes = tokens.map((token) => (token.kind === 'syntax' ? token.text : `<${token.kind}>`));
  const units = ranges
    .filter(([first, end]) => end - first >= unitTokensMin)
    .map(([first, end]) => ({ first, end, shape: hashOf(shapes.slice(first, end).join(' ')) }));
  return { file, source, tokens, units };
}

function isShorthand(name: ts.Identifier): boolean {
  const { parent } = name;
  if (ts.isShorthandPropertyAssignment(parent)) return parent.name === name;
  if (!ts.isBindingElement(parent) || !ts.isObjectBindingPattern(parent.parent)) return false;
  return parent.name === name && parent.propertyName === undefined && parent.dotDotDotToken === undefined;
}

function isVariable(name: ts.Identifier): boolean {
  const { parent } = name;
  if (ts.isBindingElement(parent)) return parent.propertyName !== name;
  if (ts.isShorthandPropertyAssignment(parent)) return true;
  const namesMember = ts.isPropertyAccessExpression(parent) || ts.isObjectLiteralElement(parent);
  return !((namesMember || ts.isClassElement(parent)) && parent.name === name);
}

/** True for parentheses that come and go with the length of the line. */
function isWrapping(node: ts.Node): node is ts.ParenthesizedExpression {
  if (!ts.isParenthesizedExpression(node)) return false;
  const { parent, expression } = node;
  return ts.isReturnStatement(parent) || (ts.isArrowFunction(parent) && ts.isConditionalExpression(expression));
}

/** A unit with its module. */
export interface Found {
  readonly module: Module;
  readonly unit: Unit;
}

/** A set of files. It parses each when somebody first needs it, since all of them take seconds. */
export class Code {
  /** The text of each file, by its path from dist/lib. */
  readonly texts: ReadonlyMap<string, string>;
  readonly #modules = new Map<string, Module>();
  #shapes: Map<string, Found[]> | undefined;

  constructor(texts: ReadonlyMap<string, string>) {
    this.texts = texts;
  }

  /** Undefined if there is no such file. */
  module(file: string): Module | undefined {
    const text = this.texts.get(file);
    if (text !== undefined && !this.#modules.has(file)) this.#modules.set(file, parse(file, text));
    return this.#modules.get(file);
  }

  /** The modules whose text contains these characters. */
  modulesWith(text: string): Module[] {
    return [...this.texts].flatMap(([file, whole]) => (whole.includes(text) ? (this.module(file) ?? []) : []));
  }

  /** All units of a shape. */
  unitsOf(shape: string): readonly Found[] {
    if (this.#shapes === undefined) {
      const shapes = new Map<string, Found[]>();
      for (const module of this.modulesWith('')) {
        for (const unit of module.units) shapes.set(unit.shape, [...(shapes.get(unit.shape) ?? []), { module, unit }]);
      }
      this.#shapes = shapes;
    }
    return this.#shapes.get(shape) ?? [];
  }
}
