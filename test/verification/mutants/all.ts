/** Joins the lists of mutants. */
import { mutants as disks } from './disks.js';
import { mutants as gateway } from './gateway.js';
import { mutants as history } from './history.js';
import { mutants as membership } from './membership.js';
import { mutants as multicasts } from './multicasts.js';
import type { Mutant } from './mutant.js';
import { mutants as objects } from './objects.js';
import { mutants as sends } from './sends.js';
import { mutants as shards } from './shards.js';
import { mutants as toolkit } from './toolkit.js';
import { mutants as transactions } from './transactions.js';

/** About one mutant for each safety rule. */
export const mutants: readonly Mutant[] = [
  ...membership,
  ...history,
  ...multicasts,
  ...disks,
  ...sends,
  ...shards,
  ...objects,
  ...transactions,
  ...gateway,
  ...toolkit,
];

/** The mutant of that name. Throws if there is none. */
export function mutantCalled(name: string): Mutant {
  const mutant = mutants.find((each) => each.name === name);
  if (mutant === undefined) throw new Error(`no mutant is called: ${name}`);
  return mutant;
}
