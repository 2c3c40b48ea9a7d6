/** Text from users is read as it was meant, or refused with its place and the remedy. */
import test from 'ava';
import { readUserText } from '../../lib/user-text.js';
import { savedAs } from '../harness/saved-text.js';

const text = '{"from":"Łódź"}\n{"from":"Žilina 🛫"}\n';

function faultOf(bytes: Uint8Array): string {
  try {
    return `read as ${readUserText(bytes, 'f')}`;
  } catch (error) {
    return (error as Error).message;
  }
}

test('the reader gets the same text from every encoding', (t) => {
  for (const [how, bytes] of Object.entries(savedAs(text))) {
    const lines = readUserText(bytes, 'f')
      .split('\n')
      .filter((line) => line.trim() !== '');
    t.deepEqual(lines, text.trimEnd().split('\n'), how);
  }
});

test('the error for text that is not UTF-8 names the line, the byte, the text before it and the remedy', (t) => {
  // Windows-1250
  const bytes = Buffer.concat([
    Buffer.from('{"from":"Łódź"}\r\n{"from":"'),
    Buffer.from([0x8e]),
    Buffer.from('ilina"}'),
  ]);
  t.regex(
    faultOf(bytes),
    /^f:2: the byte 8e is not UTF-8: save it as UTF-8.*iconv -f CP1252.*CP1250.*after '\{"from":"'$/,
  );
});

test('the error names the first byte that no character can have', (t) => {
  const wrong: readonly (readonly number[])[] = [
    [0x80],
    [0xc1, 0xbf],
    [0xe0, 0x9f, 0xbf],
    [0xed, 0xa0, 0x80],
    [0xf0, 0x8f, 0xbf, 0xbf],
    [0xf4, 0x90, 0x80, 0x80],
    [0xf5, 0x80, 0x80, 0x80],
    [0xe2, 0x82, 0x41],
  ];
  for (const bytes of wrong) {
    const found = faultOf(Buffer.concat([Buffer.from('é€🛫'), Buffer.from(bytes), Buffer.from('x')]));
    t.regex(found, new RegExp(`^f:1: the byte ${Number(bytes[0]).toString(16)} is not.*after 'é€🛫'$`), found);
  }
});

test('the reader refuses other encodings without a known mark, and names them', (t) => {
  t.regex(faultOf(Buffer.from('{"a":1}', 'utf16le')), /^f:1: it is UTF-16 without a byte order mark/);
  t.regex(faultOf(Buffer.from('{"a":1}', 'utf16le').swap16()), /^f:1: it is UTF-16 without a byte order mark/);
  t.regex(faultOf(Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0])), /^f:1: it is UTF-32/);
  t.regex(faultOf(Buffer.from([0xff, 0xfe, 0x00, 0xd8, 0x41, 0x00])), /^f:1: from here on, not all of it is UTF-16LE/);
});

test('the reader leaves out a last character that is cut off, as in the trace of a killed process', (t) => {
  t.is(readUserText(Buffer.from('one\ntwo ź').subarray(0, -1), 'f'), 'one\ntwo ');
});
