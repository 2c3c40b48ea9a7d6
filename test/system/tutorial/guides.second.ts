/**
 * Follows each guide as a reader does. It saves the blocks that begin with a file's name, such as `// stock.ts`, and types
 * the commands of each `console` block. Each guide has a project, a terminal and a network of its own.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { openStage, root, stageOf } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import { openNetwork, whyNoHosts, type Host } from '../chaos/hosts.js';
import { install, pack } from './install.js';
import { patternOf } from './page.js';
import { openTerminal, type Terminal } from './terminal.js';

/** What the guides' programs import, beside this package. */
const packages = ['nact', 'rxjs', 'zod', 'esbuild', 'express', 'express-session', 'express-rate-limit', 'prom-client'];

const shelf = openStage('packed');
const packed = pack(shelf.folder);
test.after.always(() => shelf.clear(false));

/** Makes a project of ES modules. */
function makeProject(folder: string): string {
  const project = path.join(folder, 'project');
  install(project, packed, packages);
  writeFileSync(path.join(project, 'package.json'), '{ "type": "module" }');
  return project;
}

/** Types a line. What the guide shows behind it may also come later, from a job in the background. */
async function type(t: ExecutionContext, terminal: Terminal, line: string, shown: string): Promise<void> {
  const outcome = await terminal.type(line);
  let { output } = outcome;
  const report = (): string => `$ ${line}\n${output}\n${terminal.errorLines().join('\n')}`;
  t.is(outcome.status, 0, report());
  const countLines = (text: string): number => text.split('\n').length;
  await eventually(async () => {
    if (countLines(output) < countLines(shown)) output += (await terminal.type('sleep 0.05')).output;
    return countLines(output) >= countLines(shown);
  }, report);
  t.regex(output, patternOf(shown), report());
}

async function follow(t: ExecutionContext, page: string): Promise<void> {
  const stage = stageOf(t);
  const project = makeProject(stage.folder);
  const terminal = openTerminal(stage, 'reader', openNetwork(stage, ['a']).hosts[0] as Host, project);
  for (const [, language, code = ''] of page.matchAll(/^```(\w*)\n([^]*?)^```$/gm)) {
    const name = /^(?:\/\/|#) ([\w./-]+\.\w+)\n/.exec(code)?.[1];
    if (language === 'console') {
      for (const [, line = '', shown = ''] of code.matchAll(/^\$ (.*)\n((?:(?!\$ ).*\n)*)/gm)) {
        await type(t, terminal, line, shown);
      }
    } else if (name !== undefined) {
      mkdirSync(path.dirname(path.join(project, name)), { recursive: true });
      // only a program has comments of this form
      writeFileSync(path.join(project, name), language === 'ts' ? code : code.replace(/^.*\n/, ''));
    }
  }
}

const whyNot = whyNoHosts(false);
if (whyNot !== null) console.log(`the guides' commands are not tried: ${whyNot}`);

// the tutorial has several terminals, and a test of its own
const guides = readdirSync(path.join(root, 'docs')).filter((name) => name.endsWith('.md') && name !== 'tutorial.md');
for (const guide of guides) {
  const page = readFileSync(path.join(root, 'docs', guide), 'utf8');
  if (!page.includes('```console\n')) continue;
  (whyNot === null ? test.serial : test.skip)(`${guide} works as shown`, (t) => follow(t, page));
}
