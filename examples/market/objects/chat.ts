/** The chat of a listing. Each line is an event for those who listen, and a row for those who come later. */
import { collection, defineObject, type ObjectContext, type User } from 'nact-groups/objects';
import { z } from 'zod';
import * as errors from '../errors.js';
import { member } from '../users.js';
import { listing } from './listing.js';

const lineSchema = z.object({
  /** A time that rises with each line, and so names it. A counter would tell everybody of the private offers. */
  at: z.number(),
  from: z.string(),
  said: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('text'), text: z.string() }),
    z.object({ kind: z.literal('offer'), to: z.string(), price: z.int() }),
  ]),
});

/** One line of a chat. */
export type Line = z.infer<typeof lineSchema>;
type Said = Line['said'];

/** `emits` takes only its type. */
const someLine: Line = { at: 0, from: '', said: { kind: 'text', text: '' } };

/** A commit ships only the new line, however long the chat is. */
const collections = { lines: collection<number, Line>({ schema: lineSchema }) };

const pageLength = 30;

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

/** A chat has the key of its listing. */
export const chat = defineObject({
  schema: z.object({ lastAt: z.number().default(0) }),
  collections,
  emits: someLine,
  errors,
  methods: {
    async say(ctx, text: string) {
      const from = member(ctx.user);
      // only a listing that exists gets a chat
      if (!ctx.exists) await ctx.objects(listing).of(ctx.key).seller();
      append(ctx, from, { kind: 'text', text });
    },
    /** The lines before a time, or the last ones. */
    async history(ctx, before?: number) {
      const { user } = ctx;
      const lines: Line[] = [];
      while (lines.length < pageLength) {
        const rows = await ctx.collections.lines.list({ before, reverse: true, limit: pageLength });
        for (const [, line] of rows) if (user && maySee(line, user)) lines.unshift(line);
        if (rows.length < pageLength) return { lines, hasEarlier: false };
        before = rows.at(-1)?.[0];
      }
      return { lines, hasEarlier: true };
    },
    erase(ctx) {
      ctx.remove();
    },
    async offer(ctx, price: number) {
      const from = member(ctx.user);
      const to = await ctx.objects(listing).of(ctx.key).seller();
      if (from === to) throw new errors.Refused('This listing is your own.');
      append(ctx, from, { kind: 'offer', to, price });
    },
  },
});
