/**
 * `nact-groups member`: runs one member of one group, which takes commands from standard input.
 *
 * Several commands can run at a time. With `--json` each line is one object: an event of the group, or the `done` of a
 * command.
 */
import { createInterface } from 'node:readline';
import { domain, explain, leave, multicast, NotAMember, read } from '../../groups/api/index.js';
import { type MemberCommand, MemberSession } from './member-session.js';
import { onStopRequest } from './signals.js';
import { runAsk, runSend, parseSend } from './member-send.js';
import { stateDigest } from './member-state.js';
import { errorText } from './output.js';

/** Runs a member until it is told to exit. Rejects with the first error. */
export async function runMember(options: MemberCommand): Promise<void> {
  const session = new MemberSession(options);
  try {
    session.spawn();
    listen(session);
    await session.ended.promise;
  } finally {
    // a slow delivery or a send may still run and would keep the process alive
    setImmediate(() => process.exit());
  }
}

/** Listens to commands and signals. */
function listen(session: MemberSession): void {
  const lines = createInterface({ input: process.stdin });
  lines.on('line', (line) => {
    if (line.trim() === '') return;
    const job = run(session, line.trim());
    session.running.add(job);
    void job.finally(() => session.running.delete(job));
  });
  // the end of a script ends the member; a service has no input at all, and goes on
  lines.once('line', () => lines.on('close', () => void Promise.all(session.running).then(() => session.exit())));
  onStopRequest(() => {
    if (!session.exiting) void session.exit();
  });
}

/** Runs the command in a line of input, and prints its result. */
async function run(session: MemberSession, line: string): Promise<void> {
  const [command = '', ...words] = line.split(/\s+/);
  const rest = line.slice(command.length).trim();
  // a command after `exit` must not overtake it
  if (session.drained) await session.drained;
  try {
    const result = await execute(session, command, words, rest);
    session.print('done', { command, ok: true, ...(result ?? {}) });
    if (command === 'exit') await session.exit();
  } catch (error) {
    session.print('done', { command, ok: false, error: errorText(error) });
  }
}

/** Runs a command. Returns the fields of its `done` line. */
async function execute(session: MemberSession, command: string, words: string[], rest: string): Promise<object | void> {
  const { ref, system } = session;
  const until = session.options.directory === undefined ? 'stable' : 'durable';
  // the member itself takes messages for as long as its leave waits for earlier ones
  if (session.exiting && ['send', 'say', 'ask', 'set'].includes(command))
    throw new NotAMember(session.options.group, 'it is leaving');
  switch (command) {
    case 'send':
      return runSend(ref, parseSend(words, until), session.sending.signal);
    case 'say':
      return void (await multicast(ref, { type: 'say', text: rest }, { order: 'total' })[until]);
    case 'ask':
      return runAsk(ref, words, rest);
    case 'set': {
      const [key = ''] = words;
      if (words.length < 2) throw new Error('give a key and a value: set KEY VALUE');
      await multicast(ref, { type: 'set', key, value: rest.slice(key.length).trim() }, { order: 'total' })[until];
      return { key };
    }
    case 'get':
      if (words.length !== 1) throw new Error('give one key: get KEY');
      return { key: words[0], value: (await read(ref, (state) => state.entries.get(words[0] as string))) ?? null };
    case 'digest':
      return read(ref, (state) => ({ digest: stateDigest(state), position: state.position, keys: state.entries.size }));
    case 'leave':
      return leave(ref);
    case 'join':
      return session.spawn();
    case 'force':
      if (words.length === 0) throw new Error('name the nodes that go on, including this one: force NAME...');
      await domain(system).forceOn(words);
      return { nodes: words };
    case 'slow':
      session.slow = milliseconds(words);
      return;
    case 'burn': {
      const until = performance.now() + milliseconds(words);
      while (performance.now() < until);
      return;
    }
    case 'stop':
      return session.stopSending();
    case 'stat': {
      // fields of the node stand at the top, as in the trace's gauge; fields of this member alone are under `own`
      const { waiting, queued, unstable, mailbox, ...standing } = explain(ref);
      const own = domain(system);
      return { ...standing, ...own.statistics(), keys: own.keys.ids, own: { queued, unstable, mailbox }, waiting };
    }
    case 'exit':
      return (session.drained ??= session.drain());
    default:
      throw new Error(`unknown command '${command}'; nact-groups member --help lists all`);
  }
}

function milliseconds(words: readonly string[]): number {
  const value = Number(words[0]);
  if (words.length !== 1 || !Number.isFinite(value) || value < 0)
    throw new Error(`'${words.join(' ')}' is not a number of milliseconds`);
  return value;
}
