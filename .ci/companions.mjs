/**
 * Finds companions: modules that every program loads either all or not at all. Joining them saves files, and changes
 * nothing in what a command, a page or a measured process loads.
 *
 * Loading begins at a *start*: an entry of the package, a program, or what `import()` names. The first two keep their
 * files. Modules are companions if the same starts reach them, so their joined files import each other in no circle.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The compiler writes an import on one line. */
const importLine = /^(?:import |(?:import|export) .* from )['"](\..*\.js)['"];$/gm;
/** An `import()` of one of the package's own modules. */
export const lazyImport = /\bimport\(['"](\.[^'"]*\.js)['"]\)/g;
const modules = new Map();

/** What a compiled file imports, loads later or names in other strings, and whether it asks where it lies. */
function moduleAt(file) {
  if (!modules.has(file)) {
    const text = readFileSync(file, 'utf8');
    const pathsIn = (matches) => [...matches].map(([, name]) => path.join(file, '..', name));
    modules.set(file, {
      imported: pathsIn(text.matchAll(importLine)),
      lazy: pathsIn(text.matchAll(lazyImport)),
      named: pathsIn(
        text
          .replace(importLine, '')
          .replace(lazyImport, '')
          .matchAll(/'([\w./-]+\.js)'/g),
      ),
      hasCode: text.trim() !== 'export {};',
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

/** Sorts files into sets that the same starts reach. Each start is a list of files. */
function setsOf(files, starts) {
  const reached = starts.map(reach);
  const sets = new Map();
  for (const file of files) {
    const key = reached.map((each) => each.has(file)).join();
    sets.set(key, [...(sets.get(key) ?? []), file]);
  }
  return [...sets.values()];
}

/** The module that imports the most of its set. The joined file takes its name. */
function headOf(set) {
  const counts = set.map((file) => [...reach([file])].filter((each) => set.includes(each)).length);
  return set[counts.indexOf(Math.max(...counts))];
}

/** A folder takes 4 KiB too. So this moves `a/b/c.js` to `a/b-c.js`, and so on, until its folder has a file that stays. */
function raised(file, staying) {
  const folder = path.dirname(file);
  if (staying.some((each) => each.startsWith(folder + path.sep))) return file;
  return raised(`${folder}-${path.basename(file)}`, staying);
}

/**
 * For each module that has companions or leaves its folder, the path after which the joined file is named.
 *
 * @param all the paths of all modules
 * @param entries the files that stay in any case
 * @param layers lists of those that may be joined; no set has modules of two lists
 * @param conductor a program whose `import()`s count as one start. Modules below its folder are told their old URLs.
 */
export function companionsOf(all, entries, layers, conductor) {
  const commands = moduleAt(conductor).lazy;
  const needsFolder = (file) => moduleAt(file).usesUrl && !file.startsWith(path.dirname(conductor) + path.sep);
  const lazy = all.flatMap((file) => moduleAt(file).lazy);
  const imported = new Set([...lazy, ...all.flatMap((file) => moduleAt(file).imported)]);
  const named = new Set([...entries, ...all.flatMap((file) => moduleAt(file).named)]);
  const kept = new Set(all.filter((file) => named.has(file) || !imported.has(file)));
  const staying = layers
    .flat()
    .filter((file) => needsFolder(file) || (kept.has(file) && moduleAt(file).hasCode))
    .concat(entries);
  for (;;) {
    const places = new Map();
    const others = [...kept, ...lazy].filter((file) => !commands.includes(file));
    const starts = [commands, ...others.map((file) => [file])];
    const free = layers.map((files) => files.filter((file) => !kept.has(file)));
    for (const set of free.flatMap((files) => setsOf(files, starts))) {
      const place = set.includes(commands[0]) ? conductor : raised(headOf(set), staying);
      if (set.some((file) => file !== place)) for (const file of set) places.set(file, place);
    }
    // a module that finds files by its URL must stay in its folder
    const moved = [...places].filter(
      ([file, place]) => needsFolder(file) && path.dirname(file) !== path.dirname(place),
    );
    if (moved.length === 0) return places;
    for (const [file] of moved) kept.add(file);
  }
}
