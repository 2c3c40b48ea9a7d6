/** Links from one guide to another: each leads to a file that is there, and to a heading of it; and the code of examples that guides show. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import test from 'ava';

const root = new URL('../../../', import.meta.url);
const filesIn = (folder: string, ending: string) =>
  readdirSync(new URL(folder, root))
    .filter((file) => file.endsWith(ending))
    .map((file) => `${folder}${file}`);
const pages = filesIn('docs/examples/', '.md');
const guides = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  ...filesIn('docs/', '.md'),
  ...filesIn('docs/tools/', '.md'),
  ...pages,
];

const textOf = (file: URL) => readFileSync(file, 'utf8').replace(/^```[^]*?^```$/gm, '');

/** The anchors of a file's headings, as GitHub and typedoc name them. */
function anchorsOf(file: URL): ReadonlySet<string> {
  const headings = textOf(file).match(/^#+ .*$/gm) ?? [];
  const anchor = (heading: string) =>
    heading
      .replace(/^#+ /, '')
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '');
  return new Set(headings.map((heading) => anchor(heading).replaceAll(' ', '-')));
}

test('links between the guides lead somewhere', (t) => {
  let anchors = 0;
  for (const guide of guides) {
    const from = new URL(guide, root);
    for (const [, target = ''] of textOf(from).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)) {
      const to = new URL(target, from);
      const anchor = to.hash.slice(1);
      to.hash = '';
      if (!existsSync(to)) t.fail(`${guide} links to ${target}, which is not there`);
      else if (anchor !== '') {
        anchors += 1;
        t.true(anchorsOf(to).has(anchor), `${guide} links to ${target}, and there is no such heading`);
      }
    }
  }
  t.true(anchors > 10);
});

test('source files that the guides name are there', (t) => {
  let files = 0;
  for (const guide of guides) {
    for (const line of textOf(new URL(guide, root)).split('\n')) {
      // a name without a folder lies beside the file before it: `lib/group/flush.ts`, `repair.ts`
      let folder = '';
      for (const [, path = ''] of line.matchAll(/`((?:lib|transport|actors|test|bench)\/[\w./-]+|[\w-]+\.ts)`/g)) {
        if (path.includes('/')) folder = path.replace(/[^/]+$/, '');
        else if (folder === '') continue;
        const file = path.includes('/') ? path : folder + path;
        files += 1;
        t.true(existsSync(new URL(file, root)), `${guide} names ${file}, which is not there`);
      }
    }
  }
  t.true(files > 20);
});

test('the map in CONTRIBUTING.md has every folder of the source', (t) => {
  const text = readFileSync(new URL('CONTRIBUTING.md', root), 'utf8');
  const map = /^```text\n([^]*?)^```$/m.exec(text)?.[1] ?? '';
  for (const part of map.split(/^(?=\S)/m)) {
    const top = /^\w+/.exec(part)?.[0] ?? '';
    const named = [...part.matchAll(/^ {4}(\w+(?:, \w+)*) {2}/gm)].flatMap(([, names = '']) => names.split(', '));
    if (named.length === 0) continue;
    const folders = readdirSync(new URL(top, root), { withFileTypes: true }).filter((entry) => entry.isDirectory());
    t.deepEqual(named.sort(), folders.map(({ name }) => name).sort(), top);
  }
});

test('every guide can be found from the README, and is on the site', (t) => {
  const readme = textOf(new URL('README.md', root));
  const examples = textOf(new URL('docs/examples.md', root));
  const { projectDocuments } = JSON.parse(readFileSync(new URL('typedoc.json', root), 'utf8')) as {
    readonly projectDocuments: readonly string[];
  };
  for (const guide of guides.filter((file) => file.startsWith('docs/'))) {
    const isFound = pages.includes(guide)
      ? examples.includes(`(${guide.slice('docs/'.length)})`)
      : readme.includes(`(${guide})`);
    t.true(isFound, `${guide} is neither in the README nor in docs/examples.md`);
    t.true(projectDocuments.includes(guide), `${guide} is not in typedoc.json`);
  }
});

test('every example has a page, and the code on it is that of the example', (t) => {
  // neither how far it is indented counts, nor what is said to the formatter
  const linesOf = (text: string) =>
    text
      .split('\n')
      .map((line) => line.trim())
      .filter((line) => line !== '// prettier-ignore')
      .join('\n');
  const nameOf = (file: string) => file.replace(/^.*\/|\..*$/g, '');
  t.deepEqual(pages.map(nameOf), filesIn('examples/', '.ts').map(nameOf));
  for (const page of pages) {
    const source = linesOf(readFileSync(new URL(`examples/${nameOf(page)}.ts`, root), 'utf8'));
    const blocks = [...readFileSync(new URL(page, root), 'utf8').matchAll(/^```ts\n([^]*?)^```$/gm)];
    t.true(blocks.length > 0, `${page} shows no code`);
    for (const [, code = ''] of blocks)
      t.true(source.includes(linesOf(code)), `not in the example of ${page}:\n${code}`);
  }
});
