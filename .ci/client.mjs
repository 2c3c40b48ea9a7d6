/** Makes the client one small file, since pages download it. Tests load this file too. */
import { transform } from 'esbuild';
import { build } from 'rolldown';

/** Properties that only the client's own code uses. None may be on the wire, in the API or of a built-in object. */
const internal = `
  allow announce argument author ask avoid begin channel choose credentialsNow current cursor dueAt end endIn expect finish
  firstStream forgetUser gateways greet hasHiddenCookie hear identify identity inquire isAsleep isAwaited isClosed isOver isUsed last learn open post
  leaseMillis leave live nameFor observe onLoss onProgress onSleep onUse onUser options others path problem
  prolong put receive release request retryAfter revived setPresence storeOf tag take urls
  number query rider riding send via yield`;

/** The text of the client whose compiled entry is this file. */
export async function clientFrom(entry) {
  // rolldown inlines more constants, and only esbuild shortens properties
  const { output } = await build({
    input: entry,
    platform: 'neutral',
    tsconfig: false,
    write: false,
    optimization: { inlineConst: { mode: 'all' } },
    output: { minify: { compress: { target: 'es2022' }, mangle: false } },
  });
  const { code } = await transform(output[0].code, {
    format: 'esm',
    target: 'es2022',
    minify: true,
    // Node.js prints the line of an uncaught error
    lineLimit: 500,
    mangleProps: new RegExp(`^(${internal.trim().split(/\s+/).join('|')})$`),
  });
  // the loader for Jest needs the exports on a line of their own
  return code.replace(/export\s*\{([^}]*)\};\s*$/, (_, names) => `\nexport {${names.replace(/\s+/g, ' ')}};\n`);
}
