/** Fuzzes the parsers of what comes over NATS. */
import { deepStrictEqual } from 'node:assert/strict';
import { Fragmenter, Joiner } from '../../../transport/nats/pieces.js';
import { PacketKind, readSignal, writeSignal } from '../../../transport/nats/signals.js';
import type { Target } from '../../verification/fuzz/fuzz.js';

const id = '1234abcd1234abcd';
const pieceBytes = 64;
const packet = writeSignal({ kind: PacketKind.bytes, number: 7, offset: 9, bytes: new Uint8Array(100).fill(3) }, id);

/** The input is a row of pieces. */
export const natsPieces: Target = {
  name: 'nats',
  shows: 'pieces and signals: what is read is written again as the same, and the next frame arrives whole',
  bytesMax: 1024,
  words: [[...Buffer.from(id)]],
  seeds: () => [Buffer.concat(new Fragmenter(id).cut([packet], pieceBytes))],
  run(input) {
    const joiner = new Joiner();
    for (let at = 0; at < input.length; at += pieceBytes) {
      const frame = joiner.join(input.subarray(at, at + pieceBytes))?.frame;
      const signal = frame && readSignal(frame, id);
      if (signal) deepStrictEqual(writeSignal(signal, id), frame);
    }
    const joined = new Fragmenter(id).cut([packet], pieceBytes).map((piece) => joiner.join(piece));
    deepStrictEqual(joined.at(-1), { id, frame: packet });
  },
};
