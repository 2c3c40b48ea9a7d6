/** Follows docs/tutorial.md as a reader does: saves its files, types its commands, and compares what they print. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import ts from 'typescript';
import { compilerOptions } from '../../docs/package-source.js';
import { openStage, stageOf } from '../../harness/stage.js';
import { openNetwork, whyNoHosts, type Host } from '../chaos/hosts.js';
import { install, pack } from './install.js';
import { machines, patternOf, readSteps, setups, type Command, type Machine, type Setup } from './page.js';
import { openTerminal, type Terminal } from './terminal.js';

const steps = readSteps();
const shelf = openStage('packed');
const packed = pack(shelf.folder);
test.after.always(() => shelf.clear(false));

/** The only command that is not typed, since no test reaches a registry. {@link install} stands in for it. */
const packages = ['nact', 'rxjs', 'zod'];
const installing = `npm install ../${path.basename(packed)} ${packages.join(' ')}`;

/** What the page does not show: warnings in the log, the shell's notices of killed jobs, and the progress of a copy. */
const leftOut = /^\S+Z warn |^\S+: line \d+: +\d+ Killed |^\w+: [\d.]+ \w+ of [\d.]+ \w+$/;

/** Does all steps. Each machine has its own folder, and with `three machines` its own network namespace. */
async function follow(t: ExecutionContext, setup: Setup): Promise<void> {
  const stage = stageOf(t);
  const { hosts } = openNetwork(stage, setup === 'one laptop' ? ['a'] : machines);
  const hostOf = (machine: Machine): Host => (hosts[machines.indexOf(machine)] ?? hosts[0]) as Host;
  const homeOf = (machine: Machine): string => path.join(stage.folder, machine);
  const projectOf = (machine: Machine): string => path.join(homeOf(machine), 'shop');
  for (const machine of machines) mkdirSync(homeOf(machine));
  const terminals = new Map<Machine, Terminal>([['a', openTerminal(stage, 'a', hostOf('a'), homeOf('a'))]]);

  function copy(folder: string, to: Machine): void {
    const isProject = folder === 'shop';
    const parentOf = isProject ? homeOf : projectOf;
    execFileSync('cp', ['-a', path.join(parentOf('a'), folder), parentOf(to)]);
    if (isProject) terminals.set(to, openTerminal(stage, to, hostOf(to), projectOf(to)));
  }

  async function type({ line, output }: Command, machine: Machine): Promise<void> {
    const terminal = terminals.get(machine);
    if (terminal === undefined) throw new Error(`${machine} has no project yet: ${line}`);
    const typed = machines.reduce((text, each, i) => text.replaceAll(`10.0.0.${i + 1}`, hostOf(each).address), line);
    const outcome = await terminal.type(typed);
    t.is(outcome.status, 0, `${machine}$ ${line}\n${outcome.output}`);
    t.regex(outcome.output, patternOf(output), `${machine}$ ${line}`);
  }

  for (const step of steps) {
    if (step.kind === 'save') {
      for (const machine of terminals.keys()) writeFileSync(path.join(projectOf(machine), step.name), step.code);
    } else if (step.kind === 'copy') {
      for (const machine of machines.slice(1)) copy(step.folder, machine);
    } else if (step.line.startsWith('npm install')) {
      t.is(step.line, installing);
      install(projectOf('a'), packed, packages);
    } else if ((step.onlyWith ?? setup) === setup) {
      for (const machine of step.at) await type(step, machine);
    }
  }
  const errorLines = [...terminals.values()].flatMap((terminal) => terminal.errorLines());
  t.deepEqual(
    errorLines.filter((line) => !leftOut.test(line)),
    [],
  );
}

const hasCurl = spawnSync('curl', ['--version']).status === 0;
const whyNot = hasCurl ? whyNoHosts(false) : 'they need curl (Debian: apt-get install curl)';
if (whyNot !== null) console.log(`the tutorial's commands are not tried: ${whyNot}`);

for (const setup of setups) {
  (whyNot === null ? test : test.skip)(`the tutorial works as shown, with ${setup}`, async (t) => {
    t.true(steps.some((step) => step.kind === 'command' && step.onlyWith === setup));
    await follow(t, setup);
  });
}

test.serial("the tutorial's program passes strict type checks after each change", (t) => {
  const project = stageOf(t).folder;
  install(project, packed, [...packages, '@types/node']);
  const options = { ...compilerOptions, allowJs: true, checkJs: true, typeRoots: [`${project}/node_modules/@types`] };
  const saves = steps.filter((step) => step.kind === 'save').filter(({ name }) => name.endsWith('.mjs'));
  const files = new Set(saves.map(({ name }) => path.join(project, name)));
  t.true(saves.length > files.size);
  const host = ts.createCompilerHost(options);
  let program: ts.Program | undefined;
  const parse = host.getSourceFile.bind(host);
  // only the page's own files change, so the packages' types are read once
  host.getSourceFile = (file, ...rest) =>
    (files.has(file) ? undefined : program?.getSourceFile(file)) ?? parse(file, ...rest);
  for (const [index, { name, code }] of saves.entries()) {
    writeFileSync(path.join(project, name), code);
    // the program is whole only once each file has been saved
    if (index + 1 < files.size) continue;
    program = ts.createProgram([...files], options, host);
    t.is(ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), host), '');
  }
});
