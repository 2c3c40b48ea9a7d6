/** The command `ask` of `nact-groups member`. */
import { ask, AskFailed, AskTimedOut, type AskOptions, type GroupRef, type Reply, type Unanswered } from '../index.js';
import type { MemberMessage } from './member-state.js';

/** Reads `all|majority|one|N TEXT`. Throws if it is something else. */
export function parseAsk([who = '']: string[], rest: string): Pick<AskOptions, 'replies'> & { text: string } {
  const text = rest.slice(who.length).trim();
  const count = /^[1-9]\d*$/.test(who) ? Number(who) : undefined;
  const replies = who === 'all' || who === 'majority' || who === 'one' ? who : count;
  const usage = 'ask all|majority|one|N TEXT';
  if (replies === undefined) throw new Error(`'${who}' is not a number of members: ${usage}`);
  if (text === '') throw new Error(`the text is missing: ${usage}`);
  return { replies, text };
}

/** Asks the members; each replies with its name and the text. Returns the fields of the command's `done` line. */
export async function runAsk(ref: GroupRef<MemberMessage>, words: string[], rest: string): Promise<object> {
  const { replies, text } = parseAsk(words, rest);
  const from = performance.now();
  const resultOf = (came: readonly Reply[], missing: readonly Unanswered[]) => ({
    replies: came.map(({ member, value }) => ({ member: member.name, value })),
    missing: missing.map(({ member, why }) => ({ member: member.name, why })),
    ms: Math.round(1000 * (performance.now() - from)) / 1000,
  });
  try {
    const came = await ask(ref, { type: 'ask', text }, { replies, order: 'total' });
    return { ok: true, ...resultOf(came, came.missing) };
  } catch (error) {
    if (!(error instanceof AskTimedOut) && !(error instanceof AskFailed)) throw error;
    return { ok: false, error: error.message, ...resultOf(error.replies, error.missing) };
  }
}
