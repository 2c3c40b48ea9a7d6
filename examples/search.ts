/**
 * A search that the members share. Each member takes the pieces whose number belongs to its rank in the view. When a
 * member dies, the next view has other ranks, and the others take its pieces.
 *
 *     node search.js NAME [PIECES]
 *
 * It looks for numbers whose SHA-256 begins with five zeros in hexadecimal.
 *
 * Around a change of the view, two members may do the same piece. The function counts only the first result. Give each
 * piece a few milliseconds of work: the others take a process for dead if it blocks its event loop for long.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { start } from 'nact';
import { groups, leaveDomain, multicast, read, spawnReplicated, views, type View } from 'nact-groups';

type Search = { readonly done: ReadonlySet<number>; readonly found: readonly number[] };
type Result = { readonly piece: number; readonly found: readonly number[] };

const [name = 'anonymous', pieces = '200'] = process.argv.slice(2);
const system = start(groups({ domain: process.env['DOMAIN'] ?? 'search', name }));

const end = new AbortController();
process.once('SIGTERM', () => end.abort());
const ended = once(end.signal, 'abort').then(() => undefined);

const search = spawnReplicated(
  system,
  ({ done, found }: Search, result: Result) => {
    // around a change of view two members may do the same piece: the first result counts
    if (done.has(result.piece)) return { done, found };
    return { done: new Set(done).add(result.piece), found: [...found, ...result.found] };
  },
  'search',
  { initialState: { done: new Set<number>(), found: [] }, whileWedged: 'queue' },
);

let view: View | undefined;
views(search).subscribe((next) => {
  view = next;
  console.log(`${next.cause}: ${name} takes ${next.rank + 1} of ${next.members.length}`);
});

const size = 20_000;
const isFound = (n: number) => createHash('sha256').update(String(n)).digest('hex').startsWith('00000');
const numbersOf = (piece: number) => Array.from({ length: size }, (_, i) => piece * size + i);
const all = Array.from({ length: Number(pieces) }, (_, piece) => piece);

/** The next piece for this member; undefined if the others do all that is left. */
function next({ done }: Search): number | undefined {
  const { rank, members } = view ?? { rank: 0, members: [0] };
  return all.filter((piece) => !done.has(piece)).find((piece) => piece % members.length === rank);
}

while (!end.signal.aborted) {
  const reading = read(search, (state) => ({
    piece: next(state),
    left: all.length - state.done.size,
    found: state.found,
  }));
  // a read waits for the state, which never comes to a joiner that is cut off
  const now = await Promise.race([reading, ended]);
  if (now === undefined) break;
  const { piece, left, found } = now;
  if (left === 0) {
    console.log(`found: ${[...found].sort((a, b) => a - b).join(' ')}`);
    // stay, so that later members get the result
    await ended;
  } else if (piece === undefined) await delay(20);
  // if the process is cut off from the others, nothing is delivered: SIGTERM ends the wait
  else await Promise.race([multicast(search, { piece, found: numbersOf(piece).filter(isFound) }).delivered, ended]);
}
await leaveDomain(system);
