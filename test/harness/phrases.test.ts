/** The library still writes each phrase whose absence a test demands. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { phrases, writers } from './phrases.js';

const root = new URL('../../../', import.meta.url);

/** The strings of a source file, without its comments and imports. */
function stringsOf(file: string): string[] {
  const source = readFileSync(new URL(file, root), 'utf8');
  const tokens = source.match(/\/\*[^]*?\*\/|\/\/.*|from '.*'|'(?:\\.|[^'\n])*'|"(?:\\.|[^"\n])*"|`.*`/g) ?? [];
  return tokens.filter((token) => /^['"`]/.test(token));
}

test('each phrase whose absence a test demands is in a string of the files that write it', (t) => {
  const lacking = (Object.keys(writers) as (keyof typeof writers)[]).flatMap((phrase) =>
    writers[phrase].flatMap((file) =>
      stringsOf(file).some((text) => phrases(phrase).test(text)) ? [] : `${file}: ${phrase}`,
    ),
  );
  t.deepEqual(lacking, [], 'after a rewording, change the phrase in phrases.ts and in the tests that use it');
});
