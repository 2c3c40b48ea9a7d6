/** Prints the lines of TypeScript in each folder of the source. Comments and empty lines count. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

for (const folder of ['lib', 'transport', 'actors']) {
  const files = readdirSync(folder, { recursive: true }).filter((file) => /\.[cm]?ts$/.test(file));
  const lines = files.reduce((sum, file) => sum + readFileSync(`${folder}/${file}`, 'utf8').split('\n').length - 1, 0);
  console.log(`  ${folder} has ${lines} lines`);
}
