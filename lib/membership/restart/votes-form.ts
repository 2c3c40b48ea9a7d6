/** The binary form of an acceptor's persistent state. docs/internals/disk-format.md describes it. */
import type { Incarnation } from '../../ids.js';
import { inheritedIncarnationsMax, nodesMax } from '../../limits.js';
import { Reader, Writer } from '../../wire/bytes.js';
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
});

/** What a folder remembers of its domain. */
export type Votes = Of<typeof votesForm> & {
  /** Set if the domain has durable groups or voters, and nobody has written yet. One more byte at the end says so. */
  readonly isUnwritten?: true;
};

/** Reads votes as a node has written them. Throws `Malformed`. */
export function readVotes(bytes: Uint8Array): Votes {
  const r = new Reader(bytes);
  const votes = votesForm.read(r);
  const isUnwritten = r.left > 0 && bool.read(r);
  r.mustEnd();
  return isUnwritten ? { ...votes, isUnwritten } : votes;
}

/** The oldest format of files that has these votes. */
export function formatOf({ config, isUnwritten }: Votes): number {
  return config?.roster || isUnwritten ? 2 : 1;
}

/** The bytes of votes. */
export function writeVotes(votes: Votes): Uint8Array {
  const w = new Writer();
  votesForm.write(w, votes);
  if (votes.isUnwritten) bool.write(w, true);
  return w.take();
}
