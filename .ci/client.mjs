/** Makes the client one small file, since pages download it. Tests load this file too. */
import { build } from 'esbuild';

/** Properties that only the client's own code uses. None may be on the wire, in the API or of a built-in object. */
const internal = `
  allow announce argument author ask avoid begin channel choose credentialsNow current cursor dueAt end endIn expect finish
  firstStream forgetUser gateways greet hasHiddenCookie hear identify identity inquire isAsleep isAwaited isClosed isUsed learn
  leaseMillis leave live nameFor observe onLoss onProgress onSleep onUse onUser options others path problem
  prolong put receive release request retryAfter revived setPresence storeOf tag take urls
  number query riding send via yield`;

/** The text of the client whose compiled entry is this file. */
export async function clientFrom(entry) {
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    format: 'esm',
    target: 'es2022',
    minify: true,
    // Node.js prints the line of an uncaught error
    lineLimit: 500,
    mangleProps: new RegExp(`^(${internal.trim().split(/\s+/).join('|')})$`),
    write: false,
  });
  return outputFiles[0].text;
}
