/** The options of the package's functions, found by their types, and the defaults that the code gives them where it reads them. */
import ts from 'typescript';
import { exportsOf, isOwn, ownSources, resolved, type PackageSource } from './package-source.js';

/** What a default may be, as far as it can be compared with a guide. */
export type Constant = string | number | boolean;

/** A default that depends on more than the code: on the machine, say, or on another option. */
export const computed = Symbol('computed');

/** An option of a function. */
export interface Option {
  readonly isRequired: boolean;
  /** What the code takes if the option is left out. Empty: nothing. */
  readonly defaults: ReadonlySet<Constant | typeof computed>;
}

/** Options by their path, such as `limits.windowBytes`. */
export type Options = ReadonlyMap<string, Option>;

/** The options of all exported functions that take some, by the function's name. */
export function readOptions(source: PackageSource): ReadonlyMap<string, Options> {
  const { checker } = source;
  const defaults = readDefaults(source);
  const found = new Map<string, Map<string, ts.Symbol>>();
  const taken = new Set<ts.Node>();
  for (const [name, symbol] of exportsOf(source)) {
    if (!(symbol.flags & ts.SymbolFlags.Function)) continue;
    const parameters = checker
      .getTypeOfSymbol(symbol)
      .getCallSignatures()
      .flatMap((signature) => signature.parameters);
    const options = new Map<string, ts.Symbol>();
    for (const parameter of parameters) collect(checker.getTypeOfSymbol(parameter), '', options, taken, checker);
    for (const option of options.values()) for (const each of option.declarations ?? []) taken.add(each);
    if (options.size > 0) found.set(name, options);
  }
  const read = (option: ts.Symbol): Option => {
    const known = (option.declarations ?? []).flatMap((each) => [...(defaults.get(each) ?? [])]);
    const type = checker.getNonNullableType(checker.getTypeOfSymbol(option));
    const isFlag = type.flags & ts.TypeFlags.Boolean;
    const stated = known.map((value) => (isPrivateChoice(value, type) ? computed : value));
    return {
      isRequired: !(option.flags & ts.SymbolFlags.Optional),
      // a flag that nobody gives is off
      defaults: new Set<Constant | typeof computed>(known.length === 0 && isFlag ? [false] : stated),
    };
  };
  return new Map(
    [...found].map(([name, options]) => [name, new Map([...options].map(([path, option]) => [path, read(option)]))]),
  );
}

/** True if a default is none of the texts among which users choose. A guide has to describe it in words. */
function isPrivateChoice(value: Constant | typeof computed, type: ts.Type): boolean {
  return (
    typeof value === 'string' &&
    type.isUnion() &&
    type.types.every((each) => each.isStringLiteral() && each.value !== value)
  );
}

/**
 * Adds the properties of an options object, and of those within it. An object is one of options if something in it may be left out. Options
 * that another function has are listed there.
 */
function collect(
  type: ts.Type,
  prefix: string,
  options: Map<string, ts.Symbol>,
  taken: ReadonlySet<ts.Node>,
  checker: ts.TypeChecker,
): void {
  const alternatives = type.isUnion() ? type.types : [type];
  for (const each of alternatives.filter((one) => one.getCallSignatures().length === 0)) {
    const properties = each.getProperties().filter(({ name }) => !name.startsWith('__@'));
    const isOptions =
      properties.some(({ flags }) => flags & ts.SymbolFlags.Optional) &&
      properties.every(({ declarations = [] }) => declarations.every(isOwn)) &&
      !(prefix !== '' && properties.every(({ declarations = [] }) => declarations.every((one) => taken.has(one))));
    // a chain such as `previous.previous` is one value
    if (!isOptions || properties.some(({ name }) => prefix === `${name}.`)) continue;
    for (const property of properties) {
      options.set(prefix + property.name, property);
      collect(checker.getTypeOfSymbol(property), `${prefix}${property.name}.`, options, taken, checker);
    }
  }
}

/** What the code takes in place of a property that is left out, by the property's declaration. */
function readDefaults(source: PackageSource): ReadonlyMap<ts.Node, Option['defaults']> {
  const { checker } = source;
  const defaults = new Map<ts.Node, Set<Constant | typeof computed>>();
  // variables and parameters that hold what the user gave for a property
  const held = new Map<ts.Symbol, Set<ts.Node>>();
  // properties of a parameter's type, and those of the options that are passed for it
  const standsFor = new Map<ts.Node, Set<ts.Node>>();
  let grown = true;

  const propertiesBehind = (expression: ts.Node): readonly ts.Node[] => {
    const symbol = checker.getSymbolAtLocation(
      ts.isPropertyAccessExpression(expression) ? expression.name : expression,
    );
    if (symbol === undefined) return [];
    if (!(symbol.flags & ts.SymbolFlags.Property)) return [...(held.get(symbol) ?? [])];
    return (symbol.declarations ?? []).flatMap((property) => [property, ...(standsFor.get(property) ?? [])]);
  };
  const noteBaseOptions = (call: ts.CallExpression): void => {
    for (const [i, parameter] of (checker.getResolvedSignature(call)?.parameters ?? []).entries()) {
      const argument = call.arguments[i];
      if (!argument || !ts.isIdentifier(argument)) continue;
      for (const { name, valueDeclaration: taken } of checker.getTypeOfSymbol(parameter).getProperties()) {
        const given = checker.getTypeAtLocation(argument).getProperty(name)?.valueDeclaration;
        if (!taken || !given || given === taken || standsFor.get(taken)?.has(given)) continue;
        standsFor.getOrInsertComputed(taken, () => new Set()).add(given);
        grown = true;
      }
    }
  };
  // a constructor's parameter may be a property too
  const passedOn = (property: ts.Node): readonly ts.Node[] => {
    const symbol = ts.isParameter(property) ? checker.getSymbolAtLocation(property.name) : undefined;
    return [property, ...((symbol && held.get(symbol)) ?? [])];
  };
  const hold = (name: ts.Node, properties: readonly ts.Node[]): void => {
    const symbol = checker.getSymbolAtLocation(name);
    if (symbol === undefined || properties.length === 0) return;
    const known = held.get(symbol) ?? new Set();
    const before = known.size;
    for (const property of properties) known.add(property);
    held.set(symbol, known);
    grown ||= known.size > before;
  };
  const note = (properties: readonly ts.Node[], value: ts.Expression | undefined): void => {
    if (value === undefined) return;
    for (const property of properties) {
      defaults.set(property, (defaults.get(property) ?? new Set()).add(constantOf(value, checker) ?? computed));
    }
  };

  const visit = (node: ts.Node): void => {
    if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.QuestionQuestionToken) {
      note(propertiesBehind(node.left), node.right); // options.timeout ?? 5000
    } else if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) {
      const properties = destructured(node, checker).flatMap(passedOn); // const { timeout = 5000 } = options
      note(properties, node.initializer);
      hold(node.name, properties);
    } else if (ts.isCallExpression(node) || ts.isNewExpression(node)) {
      if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.SuperKeyword) noteBaseOptions(node);
      for (const [i, argument] of (node.arguments ?? []).entries()) {
        const properties = propertiesBehind(argument); // open(options.timeout), where open has (timeout = 5000)
        if (properties.length === 0) continue;
        const parameter = checker.getResolvedSignature(node)?.getDeclaration()?.parameters[i];
        if (!parameter || !ts.isIdentifier(parameter.name)) continue;
        note(properties, parameter.initializer);
        hold(parameter.name, properties);
      }
    } else if (ts.isObjectLiteralExpression(node)) noteSpread(node, note, checker);
    ts.forEachChild(node, visit);
  };
  while (grown) {
    grown = false;
    ownSources(source).forEach(visit);
  }
  return defaults;
}

/** The declarations of the property that an element of a pattern takes out of its object. */
function destructured({ propertyName, name, parent }: ts.BindingElement, checker: ts.TypeChecker): readonly ts.Node[] {
  const key = (propertyName ?? name).getText();
  const type = checker.getTypeAtLocation(parent);
  const alternatives = type.isUnion() ? type.types : [type];
  return alternatives.flatMap((each) => each.getProperty(key)?.declarations ?? []);
}

/** `{ ...defaults, ...options }`: the first has the defaults of the second. */
function noteSpread(
  { properties }: ts.ObjectLiteralExpression,
  note: (properties: readonly ts.Node[], value: ts.Expression) => void,
  checker: ts.TypeChecker,
): void {
  const spread = properties.filter(ts.isSpreadAssignment).map(({ expression }) => expression);
  const [first, ...rest] = spread;
  const table = first && valueOf(first, checker);
  if (!table || !ts.isObjectLiteralExpression(table)) return;
  for (const given of rest) {
    const type = checker.getNonNullableType(checker.getTypeAtLocation(given));
    for (const each of table.properties.filter(ts.isPropertyAssignment)) {
      note(type.getProperty(each.name.getText())?.declarations ?? [], each.initializer);
    }
  }
}

/** What a constant stands for: the expression behind names, properties of constant objects, and `as const`. */
function valueOf(expression: ts.Expression, checker: ts.TypeChecker): ts.Expression | undefined {
  if (
    ts.isParenthesizedExpression(expression) ||
    ts.isAsExpression(expression) ||
    ts.isSatisfiesExpression(expression)
  ) {
    return valueOf(expression.expression, checker);
  }
  if (ts.isPropertyAccessExpression(expression)) {
    const object = valueOf(expression.expression, checker);
    if (!object || !ts.isObjectLiteralExpression(object)) return undefined;
    const property = object.properties.find((each) => each.name?.getText() === expression.name.text);
    return property && ts.isPropertyAssignment(property) ? valueOf(property.initializer, checker) : undefined;
  }
  if (ts.isElementAccessExpression(expression)) {
    // usual[2], where the function has (usual = [0, 0, 1])
    const parameter = checker.getSymbolAtLocation(expression.expression)?.valueDeclaration;
    const list = parameter && ts.isParameter(parameter) && parameter.initializer;
    const index = Number(expression.argumentExpression.getText());
    return list && ts.isArrayLiteralExpression(list) ? list.elements[index] : undefined;
  }
  if (!ts.isIdentifier(expression)) return expression;
  const symbol = checker.getSymbolAtLocation(expression);
  const declaration = symbol && resolved(symbol, checker).valueDeclaration;
  if (!declaration || !ts.isVariableDeclaration(declaration) || !declaration.initializer) return undefined;
  if (!(ts.getCombinedNodeFlags(declaration) & ts.NodeFlags.Const)) return undefined;
  return valueOf(declaration.initializer, checker);
}

const arithmetic: Readonly<Partial<Record<ts.SyntaxKind, (a: number, b: number) => number>>> = {
  [ts.SyntaxKind.PlusToken]: (a, b) => a + b,
  [ts.SyntaxKind.MinusToken]: (a, b) => a - b,
  [ts.SyntaxKind.AsteriskToken]: (a, b) => a * b,
  [ts.SyntaxKind.SlashToken]: (a, b) => a / b,
};

/** The value of an expression that is the same in every run; undefined if it is not. */
function constantOf(expression: ts.Expression, checker: ts.TypeChecker): Constant | undefined {
  const value = valueOf(expression, checker);
  if (value === undefined) return undefined;
  if (ts.isNumericLiteral(value)) return Number(value.text);
  if (ts.isStringLiteralLike(value)) return value.text;
  if (value.kind === ts.SyntaxKind.TrueKeyword) return true;
  if (value.kind === ts.SyntaxKind.FalseKeyword) return false;
  if (!ts.isBinaryExpression(value)) return undefined;
  const [a, b] = [constantOf(value.left, checker), constantOf(value.right, checker)];
  const operation = arithmetic[value.operatorToken.kind];
  return operation && typeof a === 'number' && typeof b === 'number' ? operation(a, b) : undefined;
}
