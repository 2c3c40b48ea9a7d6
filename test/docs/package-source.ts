/** The package's sources as the compiler sees them, so that a guide can be compared with the code. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** The sources of the package's entries, as `exports` in package.json names them. */
const entries = [
  'index',
  'nats',
  'sharding/index',
  'objects/index',
  'web/gateway/index',
  'web/client/index',
  'toolkit/index',
  'testkit/index',
  'operations/telemetry/index',
  'operations/telemetry/prometheus',
].map((entry) => path.join(root, `actors/${entry}.ts`));

/** A program with the checker that answers questions about it. */
export interface PackageSource {
  readonly program: ts.Program;
  readonly checker: ts.TypeChecker;
}

/** The options of a user's strict project. */
export const compilerOptions: ts.CompilerOptions = {
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  // Node.js must be able to run the samples as they are
  allowImportingTsExtensions: true,
  erasableSyntaxOnly: true,
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  types: ['node'],
};

let program: ts.Program | undefined;

/** Reads the package, once. Nothing is checked or written. */
export function readPackage(): PackageSource {
  program ??= ts.createProgram(entries, compilerOptions);
  return { program, checker: program.getTypeChecker() };
}

/** Whether a declaration is the package's own, and not one of nact, RxJS or the like. */
export function isOwn(declaration: ts.Node): boolean {
  const { fileName, isDeclarationFile } = declaration.getSourceFile();
  return !isDeclarationFile && fileName.startsWith(root);
}

/** The own sources that read what users give: all but the core's, which gets everything resolved. */
export function ownSources({ program }: PackageSource): readonly ts.SourceFile[] {
  return program.getSourceFiles().filter((file) => isOwn(file) && !file.fileName.startsWith(path.join(root, 'lib/')));
}

/** What the entries export, by name. */
export function exportsOf({ program, checker }: PackageSource): ReadonlyMap<string, ts.Symbol> {
  const exported = entries.flatMap((entry) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(entry) as ts.SourceFile) as ts.Symbol;
    return checker.getExportsOfModule(module).map((symbol) => [symbol.name, resolved(symbol, checker)] as const);
  });
  return new Map(exported);
}

/** The symbol that an import or a re-export stands for. */
export function resolved(symbol: ts.Symbol, checker: ts.TypeChecker): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}
