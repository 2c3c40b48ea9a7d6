/** Installs the programs of .ci/package.json, unless they are there as the lock file lists them. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('.', import.meta.url)));
const wanted = readFileSync('package-lock.json', 'utf8');
const stamp = 'node_modules/.installed-lock.json';

/** Prints to stderr, because the next command may print JSON. */
const installs = (command) => spawnSync(command, { shell: true, stdio: ['ignore', 2, 2] }).status === 0;

if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== wanted) {
  // npm's cache spares it a question for each package, but may not know the newest versions
  if (installs('npm ci --prefer-offline') || installs('npm ci --loglevel error')) writeFileSync(stamp, wanted);
  else process.exitCode = 1;
}
