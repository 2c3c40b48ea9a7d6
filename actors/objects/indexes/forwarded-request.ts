/** The requests that a process forwards to a holder of a type: see `ShardLayer.runErrand`. Their cells carry no tag. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Cells } from '../../sharding/layer.js';

/** Asks a holder that has the function of an index for the position of a state (rule IX11). */
export interface EvaluationRequest {
  readonly kind: 'evaluation';
  readonly key: string;
  readonly data: Packed;
  readonly version: number;
  readonly name: string;
  readonly stamp: string;
  /** See `IndexFunctions.listingOf`. */
  readonly present: string | undefined;
}

/** A message of a transaction to an object, from a process that has not spawned the type. `Messenger` sends it. */
interface TransactionRequest {
  readonly kind: 'transaction';
  readonly key: string;
  readonly message: Packed;
}

/** The key and the message. */
const transactionCellCount = 2;

type EvaluationCells = readonly [
  key: string,
  data: Packed,
  version: number,
  name: string,
  stamp: string,
  present: string | undefined,
];

/** The cells in which an evaluation travels. */
export function encodeEvaluation(request: Omit<EvaluationRequest, 'kind'>): EvaluationCells {
  const { key, data, version, name, stamp, present } = request;
  return [key, data, version, name, stamp, present];
}

/** Tells the two kinds apart, by the number of their cells. */
export function decodeForwarded(cells: Cells): EvaluationRequest | TransactionRequest {
  if (cells.length <= transactionCellCount)
    return { kind: 'transaction', key: String(cells[0]), message: cells[1] as Packed };
  const [key, data, version, name, stamp, present] = cells as EvaluationCells;
  return { kind: 'evaluation', key, data, version, name, stamp, present };
}
