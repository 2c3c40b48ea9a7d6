/**
 * A replicated actor in twenty lines. Start it in several terminals: each has the same stock. Kill any of them, and the
 * others go on.
 */
/* oxlint-disable typescript/no-unnecessary-type-assertion */
import { start, dispatch } from 'nact';
import { groups, leaveDomain, spawnReplicated, read, views } from 'nact-groups';

const system = start(groups({ domain: 'shop' }));
process.once('SIGTERM', () => void leaveDomain(system)); // says goodbye; do the same for SIGINT, which Ctrl-C sends

type Stock = Record<string, number>;
type Change = { type: 'take' | 'put'; sku: string; n: number };

// prettier-ignore
const stock = spawnReplicated(system, (state: Stock, msg: Change, ctx) => {
  const left = (state[msg.sku] ?? 0) + (msg.type === 'put' ? msg.n : -msg.n);
  ctx.reply(left); // answers the sender, if the sender has asked
  return { ...state, [msg.sku]: left };
}, 'stock', { initialState: {} as Stock });

// prettier-ignore
views(stock).subscribe(view => console.log(view.id, view.members.map(m => m.name), view.cause));
// prettier-ignore
dispatch(stock, { type: 'put', sku: 'tea', n: 5 }); // every replica applies it, in one order
// prettier-ignore
console.log(await read(stock, state => state.tea)); // reads this process's own replica
