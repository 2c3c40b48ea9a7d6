/**
 * A leaderboard in every process. Each score goes to all processes, and one of them announces a new leader.
 *
 *     node leaderboard.js NAME [SCORES]
 *
 * Start it several times with different names. Each process sends some scores, waits until every process has them, and
 * prints its board.
 *
 * `ctx.mine` is true in the process that has sent the message. A crash of that process can lose or repeat the
 * announcement, which is fine for a line on the screen. For an e-mail, use `ctx.send` to a queue of jobs.
 */
import { dispatch, start } from 'nact';
import { groups, leaveDomain, multicast, read, spawnReplicated } from 'nact-groups';

type Board = ReadonlyMap<string, number>;
type Score = { readonly player: string; readonly points: number };

const [name = 'anonymous', scores = '3'] = process.argv.slice(2);
const domain = process.env['DOMAIN'] ?? 'arcade';
const system = start(groups({ domain, name }));

const leaderOf = (board: Board) => [...board].reduce((a, b) => (b[1] > a[1] ? b : a), ['nobody', -Infinity])[0];

const board = spawnReplicated(
  system,
  (state: Board, { player, points }: Score, ctx) => {
    const next = new Map(state).set(player, Math.max(points, state.get(player) ?? 0));
    // every replica comes here, and one of them prints
    if (ctx.mine && leaderOf(next) !== leaderOf(state)) console.log(`new leader: ${leaderOf(next)} with ${points}`);
    return next;
  },
  'leaderboard',
  { initialState: new Map() as Board },
);

// dispatch does not wait; the receipt of a multicast tells when every member has the message
dispatch(board, { player: name, points: 1 });
for (let i = 1; i <= Number(scores); i++) await multicast(board, { player: name, points: 10 * i }).stable;

console.log(`${name} sees ${await read(board, (state) => JSON.stringify([...state].sort()))}`);
process.once('SIGTERM', () => void leaveDomain(system));
