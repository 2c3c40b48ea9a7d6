/** The library still writes each phrase whose absence a test demands. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { isOfBusyMachine, phrases, writers } from './phrases.js';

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

test('a busy machine excuses a warning of slowness, and no other line', (t) => {
  const slow = 'the disk of a#1 is slow: one call has held up the process for 239 ms';
  t.deepEqual(
    [`warn ${slow}`, `12:00:00 warn ${slow}`, `error ${slow}`, 'warn the disk of a#1 is full'].map(isOfBusyMachine),
    [true, true, false, false],
  );
});
