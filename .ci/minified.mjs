/** Minifies a built file. Its top-level names stay, and so do its lines of imports and exports, which other steps read. */
import { transformSync } from 'esbuild';

/** An import, the exports, or the comment that names the source of a part. */
const keptLine = /^(import .*["'];|export \{.*\};|\/\/ [\w/-]+\.js)$/m;

/** The file's text, with short local names, and with each of its modules on one line. */
export function minified(code) {
  const parts = code.split(keptLine).filter((part) => part.trim() !== '');
  const options = { minify: true, charset: 'utf8' };
  return parts.map((part) => (keptLine.test(part) ? `${part}\n` : transformSync(part, options).code)).join('');
}
