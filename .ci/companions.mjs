/**
 * Finds companions: modules that every program loads either all or not at all. Joining them saves files, and changes
 * nothing in what a command, a page or a benchmark's process loads.
 *
 * Loading begins at a *start*: an entry of the package, a program, or what `import()` names. A start stays a file of its
 * own. Modules are companions if the same starts reach them, so their joined files import each other in no circle.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The compiler writes an import on one line. */
const importLine = /^(?:import |(?:import|export) .* from )['"](\..*\.js)['"];$/gm;
const modules = new Map();

/** The modules that a compiled file imports, those that it names in other strings, and whether it asks where it lies. */
function moduleAt(file) {
  if (!modules.has(file)) {
    const text = readFileSync(file, 'utf8');
    const pathsIn = (matches) => [...matches].map(([, name]) => path.join(file, '..', name));
    modules.set(file, {
      imported: pathsIn(text.matchAll(importLine)),
      named: pathsIn(text.replace(importLine, '').matchAll(/'([\w./-]+\.js)'/g)),
      usesUrl: text.includes('import.meta'),
    });
  }
  return modules.get(file);
}

/** The paths of these ES modules and of all that they import, but not by `import()`. */
export function reach(files) {
  const found = new Set(files);
  for (const file of found) for (const imported of moduleAt(file).imported) found.add(imported);
  return found;
}

/** Sorts files into sets of two or more that the same starts reach. */
function setsOf(files, starts) {
  const reached = [...starts].map((start) => reach([start]));
  const sets = new Map();
  for (const file of files.filter((each) => !starts.has(each))) {
    const key = reached.map((each) => each.has(file)).join();
    sets.set(key, [...(sets.get(key) ?? []), file]);
  }
  return [...sets.values()].filter((set) => set.length > 1);
}

/** The module that imports the most of its set. The joined file lies beside it, and takes its name. */
function headOf(set) {
  const counts = set.map((file) => [...reach([file])].filter((each) => set.includes(each)).length);
  return set[counts.indexOf(Math.max(...counts))];
}

/**
 * For each module that has companions, the head of their set.
 *
 * @param all the paths of all modules
 * @param entries those that are starts in any case
 * @param layers lists of those that may be joined; no set has modules of two lists
 */
export function companionsOf(all, entries, layers) {
  const imported = new Set(all.flatMap((file) => moduleAt(file).imported));
  const named = new Set([...entries, ...all.flatMap((file) => moduleAt(file).named)]);
  const starts = new Set(all.filter((file) => named.has(file) || !imported.has(file)));
  for (;;) {
    const heads = new Map();
    for (const set of layers.flatMap((files) => setsOf(files, starts))) {
      const head = headOf(set);
      for (const file of set) heads.set(file, head);
    }
    // a module that finds files by its URL must stay in its folder
    const moved = [...heads].filter(
      ([file, head]) => moduleAt(file).usesUrl && path.dirname(file) !== path.dirname(head),
    );
    if (moved.length === 0) return heads;
    for (const [file] of moved) starts.add(file);
  }
}
