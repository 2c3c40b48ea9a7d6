/**
 * A chat room that shows who is there. The group's view is the list of people, so the program keeps none. Members are
 * plain ones, without a common state: a newcomer does not see earlier lines.
 *
 *     node presence.js NAME
 *
 * What you type goes to everybody, and `@NAME text` to one person. Control-C or control-D leaves the room.
 *
 * Everybody sees the same views, at the same place among the lines. Whispers keep the order of their sender, but have no
 * fixed place among the lines of others.
 */
import { createInterface } from 'node:readline';
import { dispatch, start } from 'nact';
import { groups, leaveDomain, spawnMember, views, type View } from 'nact-groups';

type Line = { readonly text: string };

const [name = 'anonymous'] = process.argv.slice(2);
const domain = process.env['DOMAIN'] ?? 'lounge';
const system = start(groups({ domain, name }));

const room = spawnMember(
  system,
  (said: number, { text }: Line, ctx) => {
    console.log(`${ctx.from.name}: ${text}`);
    return said + 1;
  },
  'room',
  {
    initialState: 0,
    onDirect: (said, msg, ctx) => {
      console.log(`${ctx.from.name} whispers: ${(msg as Line).text}`);
      return said;
    },
  },
);

let present: View | undefined;
views(room).subscribe({
  next: (view) => {
    present = view;
    for (const { name: gone, cause } of view.left) console.log(`* ${gone} ${cause === 'left' ? 'left' : 'was lost'}`);
    console.log(`* here: ${view.members.map((member) => member.name).join(', ')}`);
  },
  complete: () => keyboard.close(), // this member is out of the room, for example because its name is taken
});

const keyboard = createInterface({ input: process.stdin }).on('line', (line) => {
  const [, who, text] = /^@(\S+) ?(.*)$/.exec(line) ?? [];
  if (who === undefined) {
    dispatch(room, { text: line });
    return;
  }
  const to = present?.members.find((member) => member.name === who);
  if (to) dispatch(to.ref, { text });
  else console.log(`* ${who} is not here`);
});
keyboard.once('close', () => void leaveDomain(system));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => keyboard.close());
