/** The mutants of `ctx.objects`: see docs/internals/actors.md. */
import type { Mutant } from './list.js';

/** They are among those of objects. */
export const namingMutants: readonly Mutant[] = [
  {
    name: 'a named type is missing, and the run goes on',
    rule: 'NM1',
    why: 'A catch commits because one process starts slowly.',
    file: '../actors/objects/naming/lacks.js',
    find: 'run.abort(error)',
    replace: 'hit()',
    foundBy: 'actors/objects/naming/domain',
    title: 'a method that names an unspawned type',
  },
  {
    name: 'a named type is the first of two',
    rule: 'NM1',
    why: 'The order of the spawns decides which object changes.',
    file: '../actors/objects/naming/directory.js',
    find: 'found.length === 1',
    replace: 'found.length > 0 && hit()',
    foundBy: 'actors/objects/naming/domain',
    title: 'a definition is found as a previous one',
  },
  {
    name: 'a run that has waited for a service forgets its journal',
    rule: 'NM2',
    why: 'Its steps run twice.',
    file: '../actors/objects/executor.js',
    find: 'inner.journal.stage()',
    replace: 'void hit()',
    foundBy: 'actors/objects/naming/starting',
    title: 'a call waits for a process that is starting: journaled',
  },
];
