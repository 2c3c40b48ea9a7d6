/** The commands that `nact-groups member` takes from standard input. */
import { domain, explain, leave, multicast, NotAMember, read, type Order } from '../index.js';
import { runAsk } from './member-ask.js';
import { runSend, parseSend } from './member-send.js';
import { spawnMember, drain, exit, stopSending, type MemberSession } from './member-session.js';
import { stateDigest } from './member-state.js';
import { errorText } from './output.js';

/** Runs the command in a line of input, and prints its result. */
export async function run(session: MemberSession, line: string): Promise<void> {
  const [command = '', ...words] = line.split(/\s+/);
  const rest = line.slice(command.length).trim();
  // a command after `exit` must not overtake it
  if (session.drained) await session.drained;
  try {
    const result = await execute(session, command, words, rest);
    session.print({ event: 'done', command, ok: true, ...(result ?? {}) });
    if (command === 'exit') await exit(session);
  } catch (error) {
    session.print({ event: 'done', command, ok: false, error: errorText(error) });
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
      return void (await multicast(ref, { type: 'say', text: rest }, total)[until]);
    case 'ask':
      return runAsk(ref, words, rest);
    case 'set': {
      const [key = ''] = words;
      if (words.length < 2) throw new Error('give a key and a value: set KEY VALUE');
      await multicast(ref, { type: 'set', key, value: rest.slice(key.length).trim() }, total)[until];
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
      return spawnMember(session);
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
      return stopSending(session);
    case 'stat': {
      // fields of the node stand at the top, as in the trace's gauge; fields of this member alone are under `own`
      const { waiting, queued, unstable, mailbox, ...standing } = explain(ref);
      const own = domain(system);
      return { ...standing, ...own.statistics(), keys: own.keys.ids, own: { queued, unstable, mailbox }, waiting };
    }
    case 'exit':
      return (session.drained ??= drain(session));
    default:
      throw new Error(`unknown command '${command}'; nact-groups member --help lists all`);
  }
}

const total: { readonly order: Order } = { order: 'total' };

function milliseconds(words: readonly string[]): number {
  const value = Number(words[0]);
  if (words.length !== 1 || !Number.isFinite(value) || value < 0)
    throw new Error(`'${words.join(' ')}' is not a number of milliseconds`);
  return value;
}
