/** The binary form of an acceptor's persistent state. docs/internals/disk-format.md describes it. */
import type { Incarnation } from '../../ids.js';
import { inheritedIncarnationsMax, nodesMax } from '../../limits.js';
import { Malformed, Reader, Writer } from '../../wire/bytes.js';
import { bool, list, nullable, struct, uint, type Of } from '../../wire/schema.js';
import { forms } from '../forms.js';

const votesForm = struct({
  /** The incarnations for which the folder votes. The last one has written this. */
  incarnations: list(uint<Incarnation>(), nodesMax + inheritedIncarnationsMax + 1),
  config: nullable(forms.config),
  /** The configuration changes that led to the configuration. */
  configChanges: forms.configChanges,
  /** The promise and the vote on the configuration change after the configuration. */
  promised: forms.ballot,
  accepted: nullable(forms.vote),
  ledger: forms.ledger,
  /** True if the domain has durable groups or voters, and nobody has written yet. */
  isUnwritten: bool,
});

/** What a folder remembers of its domain. */
export type Votes = Of<typeof votesForm>;

/** Votes begin with these bytes. The last is the number of their format. No earlier format begins like the others. */
const start = Uint8Array.of(0xff, 0xff, 0xff, 9);

/** True if these votes have the form that this file reads. */
export function hasNewestForm(bytes: Uint8Array): boolean {
  return start.every((byte, i) => bytes[i] === byte);
}

/** Reads votes as {@link writeVotes} has written them. Throws `Malformed`. */
export function readVotes(bytes: Uint8Array): Votes {
  if (!hasNewestForm(bytes)) throw new Malformed('votes of another format');
  const r = new Reader(bytes, start.length);
  const votes = votesForm.read(r);
  r.mustEnd();
  return votes;
}

/** The bytes of votes. */
export function writeVotes(votes: Votes): Uint8Array {
  const w = new Writer();
  w.raw(start);
  votesForm.write(w, votes);
  return w.take();
}
