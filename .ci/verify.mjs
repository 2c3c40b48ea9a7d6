/** What `npm run verify` runs: one method of .ci/methods.mjs. Its exit status is the method's. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { methods } from './methods.mjs';
import { commandOf } from './runner.mjs';

const lines = Object.entries(methods).map(([name, { what }]) => `  ${name.padEnd(12)} ${what}`);
const usage = `npm run verify -- METHOD [options]
${lines.join('\n')}
  --help       this list; after a method, its options`;

const [name = '--help', ...args] = process.argv.slice(2);
if (name === '--help') console.log(usage);
else if (!Object.hasOwn(methods, name)) {
  console.error(`${name} is no method\n${usage}`);
  process.exitCode = 2;
} else if (methods[name].hasNoOptions && args.length > 0) {
  console.log(`npm run verify -- ${name} ${methods[name].what}. It has no options.`);
  process.exitCode = args.includes('--help') ? 0 : 2;
} else {
  const [command, ...rest] = commandOf(name, args);
  const child = spawn(command, rest, { stdio: 'inherit' });
  // a terminal sends SIGINT to the method too, which may need time to remove its processes and namespaces
  process.on('SIGINT', () => undefined).on('SIGTERM', () => child.kill());
  const [code] = await once(child, 'exit');
  process.exitCode = code ?? 1;
}
