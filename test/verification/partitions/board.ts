/** A group that goes on at both sides of a partition, in the test kit: a board of notes, which merges by union. */
import { dispatch } from 'nact';
import { type GroupRef, read, type ReplicatedProps, spawnReplicated, type View, views } from '../../../actors/index.js';
import { testDomain, type TestDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';

/** The notes in the order of their arrival, and the position of each merge. */
export interface Board {
  readonly notes: string[];
  readonly merges: number[];
}

/** A node's member of the board with its views so far, and its member of a group with the default rule. */
export interface Actors {
  readonly board: GroupRef<string, Board, number>;
  readonly seen: View[];
  readonly till: GroupRef<number, number>;
}

export type Office = TestDomain<Actors>;

/** The props of the board. */
export const boardProps: ReplicatedProps<Board, string> = {
  initialState: { notes: [], merges: [] },
  whenCut: 'both',
  merge: (state, other, { position }) => ({
    notes: [...new Set([...state.notes, ...other.notes])],
    merges: [...state.merges, position],
  }),
};

/** Starts nodes with a board and a till. */
export function office(
  nodes: number,
  props: ReplicatedProps<Board, string> = {},
  options: Partial<TestDomainOptions<Actors>> = {},
): Promise<Office> {
  return testDomain({
    nodes,
    ...options,
    spawn(system): Actors {
      const board = spawnReplicated<Board, string, number>(
        system,
        (state, note, ctx) => {
          ctx.reply(state.notes.push(note));
          return state;
        },
        'board',
        { ...boardProps, ...props },
      );
      const seen: View[] = [];
      views(board).subscribe((view) => seen.push(view));
      return {
        board,
        seen,
        till: spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0, durable: false }),
      };
    },
  });
}

/** The latest view of a node's board. */
export function viewAt(domain: Office, name: string): View | undefined {
  return domain.node(name).actors.seen.at(-1);
}

/** Waits until the nodes of each component, a point-to-point message each, are in a view of just themselves. */
export async function formed(domain: Office, ...components: string[]): Promise<void> {
  const names = (name: string) =>
    viewAt(domain, name)
      ?.members.map((one) => one.name)
      .sort()
      .join('');
  await domain.until(
    () => components.every((component) => [...component].every((name) => names(name) === component)),
    20_000,
  );
}

/** Cuts the network into these components, and waits until each has its view. */
export function partition(domain: Office, ...components: string[]): Promise<void> {
  domain.partition(...components.map((component) => [...component]));
  return formed(domain, ...components);
}

/** Pins notes to the board. The first letter of each names the node that does it. */
export function pin(domain: Office, ...notes: string[]): void {
  for (const note of notes) dispatch(domain.node(note.charAt(0)).actors.board, note);
}

/** A copy of a node's board. */
export function boardAt(domain: Office, name: string): Promise<Board> {
  return domain.until(read(domain.node(name).actors.board, (state) => structuredClone(state)));
}

/** Ends the partition, checks that all agree, and returns the sorted notes and the number of merges. */
export async function healed(domain: Office): Promise<[notes: string, merges: number]> {
  domain.heal();
  await domain.expectConverged();
  const { notes, merges } = await boardAt(domain, domain.nodes[0]!.name);
  return [notes.sort().join(' '), merges.length];
}

/** Has every node pin a note every few milliseconds. Adds them to `notes`. */
export async function bustle(domain: Office, notes: string[], millis: number): Promise<void> {
  for (const end = domain.now + millis; domain.now < end; await domain.advance(37)) {
    const next = domain.nodes.map(({ name }) => `${name}${notes.length}`);
    notes.push(...next);
    pin(domain, ...next);
  }
}
