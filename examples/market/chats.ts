/** The chat of a listing. Each line is an event for those who listen, and a row for those who come later. */
import { collection, defineObject, type ObjectContext, spawnObjects, type User } from 'nact-groups/objects';
import { listings } from './listings.js';
import { Refused } from './refused.js';
import { stored, system } from './system.js';
import { member } from './users.js';

type Said = { kind: 'text'; text: string } | { kind: 'offer'; to: string; price: number };

/** One line of a chat. */
export interface Line {
  /** A time that rises with each line, and so names it. A counter would tell everybody of the private offers. */
  at: number;
  from: string;
  said: Said;
}

/** `emits` takes only its type. */
const someLine: Line = { at: 0, from: '', said: { kind: 'text', text: '' } };

/** A commit ships only the new line, however long the chat is. */
const collections = { lines: collection<number, Line>() };

/** Only the buyer and the seller see an offer. */
export function maySee({ from, said }: Line, user: User): boolean {
  return said.kind === 'text' || user.id === from || user.id === said.to;
}

function append(ctx: ObjectContext<{ lastAt: number }, Line, typeof collections>, from: string, said: Said): void {
  const line = { at: Math.max(Date.now(), ctx.state.lastAt + 1), from, said };
  ctx.state.lastAt = line.at;
  ctx.collections.lines.set(line.at, line);
  ctx.emit(line);
}

const chat = defineObject({
  state: () => ({ lastAt: 0 }),
  collections,
  emits: someLine,
  methods: {
    async say(ctx, text: string) {
      const from = member(ctx.user);
      // only a listing that exists gets a chat
      if (ctx.state.lastAt === 0) await listings.of(ctx.key).seller();
      append(ctx, from, { kind: 'text', text });
    },
    async recent(ctx) {
      const { user } = ctx;
      const rows = await ctx.collections.lines.list({ reverse: true, limit: 100 });
      return rows
        .map(([, line]) => line)
        .filter((line) => user && maySee(line, user))
        .reverse();
    },
    async offer(ctx, price: number) {
      const from = member(ctx.user);
      const to = await listings.of(ctx.key).seller();
      if (from === to) throw new Refused('This listing is your own.');
      append(ctx, from, { kind: 'offer', to, price });
    },
  },
});

/** A chat has the key of its listing. */
export const chats = spawnObjects(system, chat, 'chats', stored);
