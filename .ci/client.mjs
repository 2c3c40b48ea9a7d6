/** Makes the client one small file, since pages download it. Tests load this file too. */
import { buildSync, transform } from 'esbuild';
import { build } from 'rolldown';
import { parseAst } from 'rolldown/parseAst';

/** Properties that only the client's own code uses. None may be on the wire, in the API or of a built-in object. */
const internal = `
  allow announce argument ask author avoid begin broughtBy call channel choose credentialsNow current cursor deltaBase
  dueAt end endIn expect fetch finish firstStream forgetUser gateways greet hasHiddenCookie hear identify identity inquire
  isAsleep isAwaited isClosed isOver isUsed last learn leaseMillis leave live nameFor number observe onLoss onProgress
  onSleep onUse onUser open options others own path post problem prolong put query receive release request retryAfter
  revived rider riding send setPresence storeOf suspect tag take urls via yield`;

/** Functions are hoisted, and compress better side by side, the longest first. Only the exports follow them. */
function withFunctionsLast(code) {
  const rankOf = ({ type }) => ['FunctionDeclaration', 'ExportNamedDeclaration'].indexOf(type);
  const lengthOf = ({ type, start, end }) => (type === 'FunctionDeclaration' ? end - start : 0);
  const sorted = parseAst(code).body.toSorted(
    (one, other) => rankOf(one) - rankOf(other) || lengthOf(other) - lengthOf(one),
  );
  // Node.js prints the line of an uncaught error, and the loader for Jest needs the exports on a line of their own
  return `${sorted.map(({ start, end }) => code.slice(start, end)).join('\n')}\n`;
}

/**
 * A public field without a value needs no declaration, since no code lists an instance's keys. Methods compress better
 * behind the fields, the shortest first.
 */
function withLeanClasses(code) {
  const isBare = ({ type, key, value }) => type === 'PropertyDefinition' && key.type === 'Identifier' && !value;
  const rankOf = ({ kind, start, end }) => (kind && kind !== 'constructor' ? end - start : 0);
  const bodies = parseAst(code)
    .body.flatMap(({ declarations = [] }) => declarations)
    .flatMap(({ init }) => (init?.type === 'ClassExpression' ? init.body : []));
  return bodies.reduceRight((text, { start, end, body }) => {
    const members = body.filter((each) => !isBare(each)).sort((one, other) => rankOf(one) - rankOf(other));
    const inside = members.map((each) => code.slice(each.start, each.end)).join(';');
    return `${text.slice(0, start)}{${inside}}${text.slice(end)}`;
  }, code);
}

/** The text of the client whose compiled entry is this file. */
export async function clientFrom(entry) {
  // rolldown inlines more constants, and only esbuild shortens properties
  const { output } = await build({
    input: entry,
    platform: 'neutral',
    tsconfig: false,
    write: false,
    optimization: { inlineConst: { mode: 'all', pass: 3 } },
    output: { minify: { compress: { target: 'es2022' }, mangle: false } },
  });
  const options = {
    format: 'esm',
    target: 'es2022',
    minifyIdentifiers: true,
    minifyWhitespace: true,
  };
  const mangleProps = new RegExp(`^(${internal.trim().split(/\s+/).join('|')})$`);
  const first = await transform(output[0].code, { ...options, mangleProps });
  // short names are made of the most frequent letters, which the first pass changes
  const { code } = await transform(withLeanClasses(first.code), options);
  return withFunctionsLast(code).replace('\nexport{', '\nexport {');
}

/** The text of the entry for Node.js, which imports nothing but that client. */
export function nodeEntryFrom(entry) {
  const options = { entryPoints: [entry], bundle: true, format: 'esm', external: ['./index.js'], write: false };
  return buildSync(options).outputFiles[0].text;
}
