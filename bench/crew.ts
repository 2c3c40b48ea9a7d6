/**
 * The processes of one contender at one point: starts them, sends them commands, and ends them in any case.
 *
 * Every wait has a limit. The processes are killed when a crew is dismissed, and when one of them fails.
 */
import type { ChildProcess } from 'node:child_process';
import { Worker } from 'node:worker_threads';
import { isJGroups } from './peers/catalogue.js';
import { nameOf } from './plan.js';
import type { Contender, Point } from './plan.js';
import { isLiving, privateNetwork, startProcess } from './processes.js';
import type { Answer, Assignment, Command } from './protocol.js';

/** Running processes. */
export interface Crew {
  /** The first process's description of its sockets. */
  readonly description: string;
  /** Sends a command to all. Resolves with their answers, by index. */
  ask<K extends Answer['kind']>(command: Command, kind: K, millisMax: number): Promise<Extract<Answer, { kind: K }>[]>;
  /** Asks all processes to end, and kills those that do not. */
  dismiss(): Promise<void>;
}

/** A measurement failed. The message says why; the run continues with the next measurement. */
export class MeasurementFailed extends Error {
  override readonly name: string = 'MeasurementFailed';
}

const readyMillisMax = 20_000;
const endMillisMax = 5_000;

let crews = 0;

/** The file that a contender's processes run. */
function fileOf(contender: Contender): string {
  if (contender.kind === 'groups') return './member.js';
  if (contender.kind !== 'peer') return './raw.js';
  if (isJGroups(contender.peer)) return './peers/jgroups/member.js';
  return contender.peer === 'corosync' ? './peers/corosync.js' : './peers/member.js';
}

interface Member {
  readonly child: ChildProcess | Worker;
  readonly answers: Answer[];
  failure: string | undefined;
}

function launch(assignment: Assignment, execArgv: string[], programs: string): Member['child'] {
  const { contender } = assignment;
  const url = new URL(fileOf(contender), programs);
  return contender.kind === 'groups' && contender.transport === 'threads'
    ? new Worker(url, { argv: [JSON.stringify(assignment)], execArgv })
    : startProcess(url, assignment, execArgv);
}

function send(child: Member['child'], command: Command): void {
  if (child instanceof Worker) child.postMessage(command);
  else if (child.connected) child.send(command, () => undefined);
}

/** Asks a process or thread to end, and kills it if it does not. */
async function end({ child }: Member): Promise<void> {
  const isThread = child instanceof Worker;
  if (isThread ? child.threadId < 0 : !isLiving(child)) return;
  const timer = setTimeout(() => void (isThread ? child.terminate() : child.kill('SIGKILL')), endMillisMax);
  send(child, { kind: 'end' });
  await new Promise((resolve) => child.once('exit', resolve));
  clearTimeout(timer);
}

/**
 * Starts a crew. The first process is ready before the others start, so that it is the oldest member. `programs` may be
 * the URL of another version's benchmarks.
 */
export async function assemble(
  contender: Contender,
  point: Point,
  profiles: string | undefined,
  programs = import.meta.url,
): Promise<Crew> {
  const network = privateNetwork();
  crews += 1;
  const members: Member[] = [];
  let news: () => void = () => undefined;

  function start(index: number): void {
    const assignment: Assignment = { contender, point, index, ...network };
    const name = `${nameOf(contender)}-${point.values}-${point.bytes}-${point.senders}-${index}.${crews}.cpuprofile`;
    const execArgv = profiles ? ['--cpu-prof', `--cpu-prof-dir=${profiles}`, `--cpu-prof-name=${name}`] : [];
    const child = launch(assignment, execArgv, programs);
    const member: Member = { child, answers: [], failure: undefined };
    child.on('message', (answer: Answer) => {
      if (answer.kind === 'failed') member.failure ??= answer.why;
      else member.answers.push(answer);
      news();
    });
    child.on('error', (error: Error) => {
      member.failure ??= error.message;
      news();
    });
    child.on('exit', (code: number | null, signal?: string | null) => {
      member.failure ??= `process ${index} ended with ${code ?? signal ?? 'nothing'}`;
      news();
    });
    members[index] = member;
  }

  async function collect<K extends Answer['kind']>(
    kind: K,
    millisMax: number,
  ): Promise<Extract<Answer, { kind: K }>[]> {
    const until = performance.now() + millisMax;
    for (;;) {
      const failure = members.find((member) => member.failure !== undefined)?.failure;
      if (failure !== undefined) throw new MeasurementFailed(failure);
      const found = members.map(({ answers }) => answers.find((answer) => answer.kind === kind));
      if (found.every((answer) => answer !== undefined)) {
        for (const { answers } of members)
          answers.splice(
            answers.findIndex((answer) => answer.kind === kind),
            1,
          );
        return found as Extract<Answer, { kind: K }>[];
      }
      const left = until - performance.now();
      if (left <= 0) throw new MeasurementFailed(`not all processes answered '${kind}' within ${millisMax} ms`);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        news = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  async function dismiss(): Promise<void> {
    await Promise.all(members.map(end));
  }

  try {
    start(0);
    const [first] = await collect('ready', readyMillisMax);
    for (let index = 1; index < point.members; index++) start(index);
    members[0]?.answers.push({ kind: 'ready', description: '' });
    await collect('ready', readyMillisMax);
    await collect('full', readyMillisMax);
    return {
      description: first?.description ?? '',
      async ask(command, kind, millisMax) {
        for (const { child } of members) send(child, command);
        return collect(kind, millisMax);
      },
      dismiss,
    };
  } catch (error) {
    await dismiss();
    throw error;
  }
}
