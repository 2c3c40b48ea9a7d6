/** The stability matrix as a heat map: how far each member is behind each sender. */
import type { MatrixSeen } from '../format.js';

/** One entry of the matrix. */
export interface Cell {
  /** The last record of the sender up to which this member has everything. */
  readonly received: number;
  /** Number of records that some member has and this one lacks. */
  readonly behind: number;
  /** From 0, nothing is missing, to 3, far behind. */
  readonly level: 0 | 1 | 2 | 3;
  /** True for the sender's own entry. */
  readonly isOwn: boolean;
}

/** Missing records from which a cell is shown as warm and as hot. */
const warm = 16;
const hot = 256;

/** The cells by receiver, then by sender. */
export function heat({ members, received }: Pick<MatrixSeen, 'members' | 'received'>): Cell[][] {
  const most = members.map((_, sender) => Math.max(...received.map((row) => row[sender] ?? 0)));
  return received.map((row, receiver) =>
    row.map((value, sender) => {
      const behind = (most[sender] ?? value) - value;
      const level = behind === 0 ? 0 : behind < warm ? 1 : behind < hot ? 2 : 3;
      return { received: value, behind, level, isOwn: receiver === sender };
    }),
  );
}
