/** A reader's terminal: one bash that keeps its folder, variables and jobs from line to line. */
import { spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { kill, type Stage } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import type { Host } from '../chaos/hosts.js';

/** How a line has ended. */
export interface Outcome {
  readonly status: number;
  /** What has come to the standard output since the last prompt. */
  readonly output: string;
}

/** A shell on a host. */
export interface Terminal {
  /** Types a line, and waits for the next prompt. */
  type(line: string): Promise<Outcome>;
  /** All lines that the shell, its commands and its jobs have written to the standard error. */
  errorLines(): string[];
}

/** Opens a terminal in a folder. It ends with its jobs when the stage is cleared, and leaves a transcript there. */
export function openTerminal(stage: Stage, name: string, host: Host, folder: string): Terminal {
  const env = {
    PATH: `${path.dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`,
    HOME: stage.folder,
    TMPDIR: stage.folder,
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
  };
  const [command = '', ...args] = [...host.prefix, 'bash', '--norc'];
  // without job control, all jobs stay in the shell's own process group
  const shell = spawn(command, args, { cwd: folder, env, detached: true });
  stage.defer(() => kill(shell, true));

  const record = (text: string): void => appendFileSync(path.join(stage.folder, `${name}.log`), text);
  let screen = '';
  let errors = '';
  shell.stdout.setEncoding('utf8').on('data', (text: string) => (screen += text));
  shell.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  shell.stdout.on('data', record);
  shell.stderr.on('data', record);

  return {
    errorLines: () => errors.split('\n').slice(0, -1),
    async type(line) {
      record(`\n${name}$ ${line}\n`);
      shell.stdin.write(`{ ${line}\n} < /dev/null; echo "<status $?>"\n`);
      const prompt = /<status (\d+)>\n/;
      await eventually(
        () => prompt.test(screen),
        () => `${name}$ ${line}\n${screen}${errors}`,
      );
      const [output = '', status, rest = ''] = screen.split(prompt);
      screen = rest;
      return { status: Number(status), output };
    },
  };
}
