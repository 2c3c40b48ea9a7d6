/**
 * `nact-groups member`: runs one member of one group, which takes commands from standard input.
 *
 * Several commands can run at a time. With `--json` each line is one object: an event of the group, or the `done` of a
 * command.
 */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { defaults } from '../../lib/state/options.js';
import { domain, groups, ready } from '../index.js';
import { nodeOptions } from './node-flags.js';
import { exit, fail, failWithNode, spawnMember, type MemberCommand, type Session } from './member-session.js';
import { run } from './member-commands.js';

/** Runs a member until it is told to exit. Returns the exit status. */
export async function runMember(options: MemberCommand): Promise<number> {
  const print = options.json ? printJson : printText;
  const { heartbeat, timeout = Math.max(defaults.timeout, 10 * heartbeat) } = options;
  const system = start(
    groups({
      ...nodeOptions(options),
      voters: options.voters,
      minimumNodes: options.minimumNodes,
      directory: options.directory,
      weights: options.weight,
      detector: { heartbeat, timeout },
      ...(options.behindMax === undefined ? {} : { limits: { behindMax: options.behindMax } }),
      ...(options.trace === undefined ? {} : { trace: options.trace }),
    }),
  );
  let end!: (code: number) => void;
  const ended = new Promise<number>((resolve) => {
    end = resolve;
  });
  const session: Session = {
    options,
    system,
    ref: undefined as never,
    slow: 0,
    exiting: false,
    hasFailed: false,
    stops: new Set(),
    running: new Set(),
    print,
    end,
  };
  ready(system).then(
    () => print({ event: 'ready', node: domain(system).self }),
    (error: unknown) => {
      // an exit before the node is ready, or while it is cut off, is not an error
      if (!session.exiting) fail(session, error);
    },
  );
  try {
    spawnMember(session);
    if (options.directory !== undefined) failWithNode(session);
  } catch (error) {
    fail(session, error);
  }
  const lines = listen(session);
  const code = await ended;
  lines.close();
  // a slow delivery or a send may still run and would keep the process alive
  setImmediate(() => process.exit(process.exitCode ?? code));
  return code;
}

/** Listens to commands and signals. */
function listen(session: Session): ReturnType<typeof createInterface> {
  let seen = false;
  const lines = createInterface({ input: process.stdin });
  lines.on('line', (line) => {
    seen = true;
    if (line.trim() === '') return;
    const job = run(session, line.trim());
    session.running.add(job);
    void job.finally(() => session.running.delete(job));
  });
  // the end of a script ends the member; a service has no input at all, and goes on
  lines.on('close', () => {
    if (seen) void Promise.all(session.running).then(() => exit(session));
  });
  let signalled = false;
  const onSignal = () => {
    if (signalled) process.exit(130);
    signalled = true;
    void exit(session);
  };
  process.on('SIGTERM', onSignal);
  process.on('SIGINT', onSignal);
  // the reader of the output has gone
  process.stdout.on('error', () => {
    if (!session.exiting) void exit(session);
  });
  return lines;
}

function printJson(event: Readonly<Record<string, unknown>>): void {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

function printText(event: Readonly<Record<string, unknown>>): void {
  const { event: kind, ...fields } = event;
  const text = Object.entries(fields)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ');
  process.stdout.write(`${String(kind)} ${text}\n`);
}
