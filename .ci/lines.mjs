/** Holds each folder of the source to its budget of lines. Comments and empty lines count. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

/** Lines of TypeScript. A folder may get lines from another, but the sum stays at most 105,000. */
const budgets = { lib: 29_370, transport: 8_090, actors: 67_540 };

for (const [folder, budget] of Object.entries(budgets)) {
  const files = readdirSync(folder, { recursive: true }).filter((file) => /\.[cm]?ts$/.test(file));
  const lines = files.reduce((sum, file) => sum + readFileSync(`${folder}/${file}`, 'utf8').split('\n').length - 1, 0);
  const remedy = lines > budget ? `: remove ${lines - budget}` : '';
  console.log(`  ${folder} has ${lines} lines of at most ${budget}${remedy}`);
  if (lines > budget) process.exitCode = 1;
}
