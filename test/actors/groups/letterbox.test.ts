/** The socket in which the kernel keeps letters for a stalled process. */
import { once } from 'node:events';
import { connect } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { openLetterbox, postLetter } from '../../../actors/groups/host/runtime/letterbox.js';
import { eventually } from '../../harness/waiting.js';

async function open(t: ExecutionContext, isAbstract?: boolean) {
  const letters: string[] = [];
  const letterbox = await openLetterbox((letter) => letters.push(Buffer.from(letter).toString()), isAbstract);
  t.teardown(() => letterbox.close());
  return { letterbox, letters, port: Number(letterbox.address.split(':')[1]) };
}

for (const isAbstract of [undefined, false]) {
  const kind = isAbstract === false ? 'at a port' : 'of this platform';

  test(`a letterbox ${kind} takes small and large letters, and needs none once it is closed`, async (t) => {
    const { letterbox, letters } = await open(t, isAbstract);
    const texts = ['short', 'long'.repeat(30_000)];
    for (const text of texts) await postLetter(letterbox.address, Buffer.from(text));
    await eventually(() => letters.length === 2, 'both letters');
    t.deepEqual(letters, texts);
    letterbox.close();
    await t.notThrowsAsync(postLetter(letterbox.address, Buffer.from('late')));
  });
}

test('a letter without the secret does not count', async (t) => {
  const { letterbox, letters, port } = await open(t, false);
  for (const text of ['', 'short', 'a letter that is longer than the secret']) {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    await once(socket.end(text).resume(), 'close');
  }
  await postLetter(letterbox.address, Buffer.from('real'));
  await eventually(() => letters.length > 0, 'the letter');
  t.deepEqual(letters, ['real']);
});

test('idle connections are bounded, and keep no letter out', async (t) => {
  const { letterbox, letters, port } = await open(t, false);
  const idle = Array.from({ length: 100 }, () => connect(port, '127.0.0.1').on('error', () => undefined));
  t.teardown(() => idle.forEach((socket) => socket.destroy()));
  await eventually(() => idle.filter((socket) => socket.resume().destroyed).length >= 36, 'closed connections');
  await postLetter(letterbox.address, Buffer.from('real'));
  await eventually(() => letters.length > 0, 'the letter');
  t.deepEqual(letters, ['real']);
});
