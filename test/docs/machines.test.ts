/** Whatever shows how to run nodes on several machines uses both `voters` and `directory`. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { root } from '../harness/stage.js';

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');

function filesIn(folder: string, ending: string): string[] {
  const files = readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' });
  return files.filter((file) => file.endsWith(ending)).map((file) => `${folder}/${file}`);
}

const pages = ['README.md', ...filesIn('docs', '.md').filter((file) => !/^docs\/(api|surface)\//.test(file))];
const sources = ['actors', 'transport'].flatMap((folder) => filesIn(folder, '.ts'));

/** A program, a command or a manifest that starts a node. */
const startsNode = /\bgroups\(|nact-groups member|cache-server\.js|\bcontainers:/;
/** Settings that one machine does not need. */
const leavesMachine = /\bvoters\b|\b(?!127\.)\d+\.\d+\.\d+\.\d+\b|\binterface: |--interface|\bnats\(|\bdns\b/i;

test('each program, command and manifest for several machines has both options', (t) => {
  const blocks = [...pages, ...sources].flatMap((file) =>
    Array.from(read(file).matchAll(/```\w*\n.*?```/gs), ([code]) => ({ file, code })),
  );
  const examples = filesIn('examples', '.ts').map((file) => ({ file, code: read(file) }));
  const several = [...blocks, ...examples].filter(({ code }) => startsNode.test(code) && leavesMachine.test(code));
  t.true(several.length >= 10);
  const lacking = several.filter(({ code }) => !/\bvoters\b/i.test(code) || !/\bdirectory\b/i.test(code));
  t.deepEqual(
    lacking.map(({ file }) => file),
    [],
  );
});

test('each page that advises `voters` names `directory` too', (t) => {
  const advising = pages.filter((file) => read(file).includes('#the-number-of-voters'));
  t.true(advising.includes('README.md'));
  t.deepEqual(
    advising.filter((file) => !/`directory`/i.test(read(file))),
    [],
  );
});
