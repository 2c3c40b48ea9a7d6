/** An assistant drafts descriptions. An object runs one call at a time, so each member has their own. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { standInWriter } from './stand-in-writer.js';
import { stored, system } from './system.js';

const assistant = defineObject({
  state: () => ({}),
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

/** The key is the member's name. */
export const assistants = spawnObjects(system, assistant, 'assistants', { ...stored, timeLimit: 60_000 });
