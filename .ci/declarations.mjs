/**
 * Writes dist/types: the declarations that an entry of `exports` reaches, with their docstrings, and no others.
 *
 * The compiler's own declarations would not do. A file that declares a public function also declares internal ones, and
 * their imports lead to half of the library. So this follows names, not files.
 *
 * Each file takes at least 4 KiB on disk, so the modules of a layer share one, such as `actors.joined.d.ts`. Nothing is
 * renamed for that. A module that cannot share keeps its name, with dots for slashes: `actors.types.props.d.ts`.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

const folder = 'dist/types';
/** The folders whose modules share a file. Not adapters and telemetry: their types need packages that a user may lack. */
const layers =
  /^dist\/(lib|transport|actors(?!\/(adapters|telemetry))(\/(toolkit|sharding|objects|gateway|client|testkit))?)\//;
/** The compiler's API. It takes long to load, so a build that has changed no declaration does without it. */
let ts;

/** The file in dist/types for a compiled module, without `.d.ts`. */
const flatName = (file) => path.posix.relative('dist', file).replace(/\.js$/, '').replaceAll('/', '.');

/** The declarations that users get for a compiled module, such as `./dist/actors/index.js`. */
export const typesOf = (file) => `./${folder}/${flatName(file)}.d.ts`;

/**
 * The modules that were reached, by their compiled file. `kept` has statements, and names in imports and exports. `used`
 * has the names that those refer to. `home` is the file that gets them; a module that `isWhole` shares it with no other.
 */
const modules = new Map();

const isOwn = (specifier) => specifier.text.startsWith('.');
const fileOf = (module, specifier) => path.posix.join(path.posix.dirname(module.file), specifier.text);

const isExported = (statement) => ts.isExportDeclaration(statement) || statement.getFirstToken().getText() === 'export';

/** Lists the names behind each `export *`. Otherwise their module would need a file of its own. */
function withoutStars(file, declarations) {
  return declarations.replace(/^(export(?: type)?) \* from '(\..*)';$/gm, (_, verb, text) => {
    const statements = open(fileOf({ file }, { text })).source.statements.filter(isExported);
    const names = new Set(statements.flatMap(namersOf).flatMap(({ name }) => name?.text ?? []));
    return `${verb} { ${[...names].join(', ')} } from '${text}';`;
  });
}

function open(file) {
  if (modules.has(file)) return modules.get(file);
  const name = file.replace(/\.js$/, '.d.ts');
  const source = ts.createSourceFile(
    name,
    withoutStars(file, readFileSync(name, 'utf8')),
    ts.ScriptTarget.Latest,
    true,
  );
  const module = { file, source, kept: new Set(), used: new Set(), home: flatName(file), isWhole: false };
  modules.set(file, module);
  for (const statement of source.statements) {
    // these have no name by which anybody could ask for them: `declare module 'nact'`, `import './x.js'`, `export *`
    const isAugmentation = ts.isModuleDeclaration(statement) && /^(global|['"].*)$/.test(statement.name.getText());
    const isBare = statement.moduleSpecifier && !statement.importClause && !statement.exportClause;
    if (isAugmentation || isBare) keep(module, statement);
  }
  return module;
}

/** The nodes that give a statement its names: the statement itself, or the elements of its lists. */
function namersOf(statement) {
  if (ts.isVariableStatement(statement)) return statement.declarationList.declarations;
  if (ts.isExportDeclaration(statement)) return statement.exportClause?.elements ?? [statement.exportClause ?? {}];
  if (!ts.isImportDeclaration(statement)) return [statement];
  const { importClause = {} } = statement;
  return [importClause, ...(importClause.namedBindings?.elements ?? [importClause.namedBindings ?? {}])];
}

/** Keeps what a name means in a module. Without a name, keeps all that the module exports. */
function reach(module, name) {
  if (name === undefined) module.isWhole = true;
  for (const statement of module.source.statements) {
    for (const namer of namersOf(statement)) {
      if (namer.name && (name === undefined ? isExported(statement) : namer.name.text === name))
        keep(module, statement, namer);
    }
  }
}

function keep(module, statement, namer = statement) {
  if (module.kept.has(namer)) return;
  module.kept.add(namer).add(statement);
  const { moduleSpecifier } = statement;
  const isListed = ts.isImportSpecifier(namer) || ts.isExportSpecifier(namer);
  const name = isListed ? (namer.propertyName ?? namer.name).text : undefined;
  if (moduleSpecifier === undefined) return isListed ? reach(module, name) : follow(module, statement);
  if (isOwn(moduleSpecifier)) reach(open(fileOf(module, moduleSpecifier)), name);
}

/** Keeps what a declaration refers to. */
function follow(module, node) {
  if (ts.isImportTypeNode(node)) {
    const { literal } = node.argument;
    if (isOwn(literal)) reach(open(fileOf(module, literal)), node.qualifier?.getText().split('.')[0]);
    return node.typeArguments?.forEach((each) => follow(module, each));
  }
  if (ts.isIdentifier(node) && node.parent.name !== node && node.parent.right !== node) {
    const declaresIt = ({ typeParameters }) => typeParameters?.some(({ name }) => name.text === node.text);
    if (!ts.findAncestor(node, declaresIt)) module.used.add(node.text);
    reach(module, node.text);
  }
  node.forEachChild((child) => void follow(module, child));
}

/** A statement with its docstring, but without the names in its list that nobody needs. */
function textOf({ source, kept }, statement) {
  const list = statement.importClause?.namedBindings ?? statement.exportClause;
  if (list?.elements === undefined) {
    const docstring = ts.getLeadingCommentRanges(source.text, statement.pos)?.at(-1);
    return source.text.slice(docstring?.pos ?? statement.getStart(), statement.end);
  }
  const names = list.elements.filter((each) => kept.has(each)).map((each) => each.getText());
  const before = source.text.slice(statement.getStart(), list.getStart());
  return `${before}{ ${names.join(', ')} }${source.text.slice(list.end, statement.end)}`;
}

const statementsOf = ({ source, kept }) => source.statements.filter((each) => kept.has(each));

/** What each name of a module stands for: a global, a declaration of its own, or one of another module or package. */
function meaningsOf(module) {
  const meanings = new Map([...module.used].map((name) => [name, 'global']));
  for (const statement of statementsOf(module)) {
    const { moduleSpecifier: from } = statement;
    const origin = from && isOwn(from) ? fileOf(module, from) : (from?.text ?? module.file);
    for (const { name, propertyName = name } of namersOf(statement).filter((each) => module.kept.has(each)))
      if (name) meanings.set(name.text, `${propertyName.text} of ${origin}`);
  }
  return meanings;
}

/** True for a statement that needs a file of its own: it hands names on, or imports a name as another. */
const isRenaming = (statement) =>
  ts.isExportDeclaration(statement) || namersOf(statement).some((each) => each.propertyName);

/** Moves each module to the file of its layer, unless one of its names means something else there. */
function share() {
  const scopes = new Map();
  for (const module of modules.values()) {
    const [layer] = layers.exec(module.file) ?? [];
    if (layer === undefined || module.isWhole || statementsOf(module).some(isRenaming)) continue;
    const scope = scopes.get(layer) ?? new Map();
    const meanings = [...meaningsOf(module)];
    if (meanings.some(([name, meaning]) => scope.has(name) && scope.get(name) !== meaning)) continue;
    scopes.set(layer, new Map([...scope, ...meanings]));
    module.home = flatName(`${layer}joined.js`);
  }
}

/** Drops the imports of names that a module's file declares, or has `imported` already. Adds the others to that set. */
function dropRepeatedImports(module, imported) {
  for (const statement of statementsOf(module).filter((each) => each.importClause)) {
    const { moduleSpecifier: from } = statement;
    const isAtHome = isOwn(from) && modules.get(fileOf(module, from)).home === module.home;
    const namers = namersOf(statement).filter((each) => module.kept.has(each));
    for (const namer of namers) {
      if (isAtHome || imported.has(namer.name.text)) module.kept.delete(namer);
      imported.add(namer.name.text);
    }
    if (!namers.some((each) => module.kept.has(each))) module.kept.delete(statement);
  }
}

/** The text of a file in dist/types. */
function textAt(home) {
  const imported = new Set();
  const parts = [];
  for (const module of [...modules.values()].filter((each) => each.home === home)) {
    dropRepeatedImports(module, imported);
    const text = statementsOf(module)
      .map((each) => textOf(module, each))
      .join('\n')
      // outside of docstrings, whose examples import users' files
      .replace(/\/\*[^]*?\*\/|(?<=(?:from |import\(?|import )['"])\.[^'"]*\.js/g, (found) =>
        found.startsWith('/*') ? found : `./${modules.get(fileOf(module, { text: found })).home}.js`,
      );
    parts.push(text);
  }
  // without an `export {}`, a declaration file exports all its declarations
  return `${parts.join('\n')}\nexport {};\n`;
}

/** True if the folder is newer than all that it is made from. */
function isUpToDate() {
  const written = statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return ['lib', 'transport', 'actors']
    .flatMap((top) => readdirSync(`dist/${top}`, { recursive: true }).map((file) => `dist/${top}/${file}`))
    .filter((file) => file.endsWith('.d.ts'))
    .concat('package.json', '.ci/declarations.mjs')
    .every((file) => statSync(file).mtimeMs < written);
}

/** Writes the declarations that these compiled modules export, and all that those refer to. */
export function writeDeclarations(files) {
  if (isUpToDate()) return;
  // `import` would first scan its 9 MB for the names of its exports
  ts = createRequire(import.meta.url)('typescript');
  for (const file of files) reach(open(path.posix.normalize(file)));
  share();
  // an interrupted build must not leave a folder that seems up to date
  const draft = `${folder}-draft`;
  for (const each of [folder, draft]) rmSync(each, { recursive: true, force: true });
  mkdirSync(draft);
  for (const home of new Set([...modules.values()].map((each) => each.home)))
    writeFileSync(
      `${draft}/${home}.d.ts`,
      textAt(home).replace(/^( {4})+/gm, (spaces) => '\t'.repeat(spaces.length / 4)),
    );
  renameSync(draft, folder);
}
