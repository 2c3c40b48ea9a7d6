/**
 * Names the guides on the site by their headings instead of their files. It groups and orders them as the README's table
 * does: each row is a group. All other pages are for contributors.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Converter, ReflectionKind } from 'typedoc';

const root = fileURLToPath(new URL('..', import.meta.url));
/** A listener with this priority runs after typedoc has sorted the groups by name. */
const afterSorting = -1000;

export function load(app) {
  const [groups, places] = [readGroups(), new Map()];
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const guide of project.getReflectionsByKind(ReflectionKind.Document)) {
      const file = path.relative(root, project.files.getReflectionPath(guide));
      guide.frontmatter.category = groups.get(file) ?? 'For contributors';
      places.set(guide, [...groups.keys(), 'CONTRIBUTING.md'].indexOf(file));
      const heading = /^\s*# (.*)\n/.exec(guide.content[0]?.text ?? '');
      if (heading) guide.name = heading[1].replaceAll('`', '');
    }
  });
  const placeOf = (page) => (places.get(page) >= 0 ? places.get(page) : groups.size + 1);
  const sort = ({ project }) => {
    for (const { children } of project.categories ?? []) children.sort((one, other) => placeOf(one) - placeOf(other));
  };
  app.converter.on(Converter.EVENT_RESOLVE_END, sort, afterSorting);
}

/** The row of each file that the README's table of guides links to. */
function readGroups() {
  const rows = readFileSync(path.join(root, 'README.md'), 'utf8').matchAll(
    /^\| \*\*(.*?)\*\* \| (.*\]\(docs\/.*) \|$/gm,
  );
  return new Map(
    [...rows].flatMap(([, group, links]) => [...links.matchAll(/\]\((.*?)\)/g)].map(([, file]) => [file, group])),
  );
}
