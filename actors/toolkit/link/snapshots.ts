/** The snapshot of a tool's group, for a joiner or a disk: a head, then pages of rows. */
import type { Machine, Saved } from './machine.js';
import type { ToolState } from './sessions.js';

type SnapshotHead = Omit<ToolState, 'machine'> & Omit<Saved, 'rows'>;

const pageRows = 500;

/** The state as of this call. The group goes on while the pages are read. */
export function snapshot({ machine, origin, sessions, clients, ...rest }: ToolState): Iterable<unknown> {
  const { rows, ...saved } = machine.save();
  const copies = [...clients].map(
    ([session, client]) => [session, { ...client, notes: client.notes.slice() }] as const,
  );
  return pagesOf({ ...saved, origin, sessions: new Map(sessions), clients: new Map(copies), ...rest }, rows);
}

function* pagesOf(head: SnapshotHead, rows: Iterable<unknown>): Iterable<unknown> {
  yield head;
  const page: unknown[] = [];
  for (const row of rows) if (page.push(row) === pageRows) yield page.splice(0);
  yield page;
}

/** The state of a new group. */
export function emptyState<M extends Machine>(machine: M): ToolState<M> {
  return { machine, origin: undefined, sessions: new Map(), clients: new Map() };
}

/** Reads a snapshot into an empty machine. */
export async function restore<M extends Machine>(machine: M, pages: AsyncIterable<unknown>): Promise<ToolState<M>> {
  let state = emptyState(machine);
  for await (const page of pages) {
    if (Array.isArray(page)) {
      for (const row of page) machine.loadRow(row as never);
    } else {
      const { head, extras, ...rest } = page as SnapshotHead;
      machine.loadHead(head as never, extras as never);
      state = { machine, ...rest };
    }
  }
  return state;
}
