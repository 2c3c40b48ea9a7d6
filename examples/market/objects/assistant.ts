/** An assistant drafts descriptions. An object runs one call at a time, so each member has their own. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import { standInWriter } from '../stand-in-writer.js';

/** The key is the member's name. */
export const assistant = defineObject({
  schema: z.object({}),
  methods: {
    /** Streams the words, and returns the whole text. If this process dies, another begins anew. */
    async *draft(ctx, title: string) {
      let text = '';
      for await (const word of standInWriter(title, ctx.signal)) {
        text += word;
        yield word;
      }
      return text;
    },
  },
});
