/** Progress is a bar on a terminal and lines elsewhere; no bar remains at the end. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import test from 'ava';
import { openProgress } from '../../../../actors/operations/cli/progress.js';
import { openTransfers } from '../../../../actors/operations/cli/transfer-progress.js';

/** A stream that remembers everything written to it. */
function stream(isTTY: boolean) {
  const through = Object.assign(new PassThrough(), { isTTY, columns: 80, cursorTo: () => true, clearLine: () => true });
  let written = '';
  through.on('data', (chunk) => (written += String(chunk)));
  return { through, written: () => written };
}

test('without a terminal: lines, and no bar', (t) => {
  const { through, written } = stream(false);
  const other = stream(false);
  const progress = openProgress(3, through);
  progress.to(1, 'one');
  progress.say('first');
  progress.say('second', other.through);
  progress.close();
  t.is(written(), 'first\n');
  t.is(other.written(), 'second\n');
});

test('on a terminal: a bar with progress and a note, and lines above it', (t) => {
  const { through, written } = stream(true);
  const progress = openProgress(3, through);
  progress.to(0, 'a');
  progress.say('nothing yet');
  t.regex(written(), /0\/3  a/, 'how long it will take is not known');
  progress.to(2, 'b');
  progress.say('a line');
  t.regex(written(), /a line\n[^\n]*2\/3 .*b/, 'the bar is there again, though it is as it was');
  progress.close();
});

test('a state transfer is shown only on a terminal, with its rate', async (t) => {
  const terminal = stream(true);
  const show = openTransfers(terminal.through);
  const progress = { from: 'a#1', to: 'b#2', bytes: 12_340_000, done: false };
  show(progress, 'b#2');
  t.is(terminal.written(), '\r\u001b[Kstate from a#1: 12.3 MB');
  await new Promise(setImmediate);
  show({ ...progress, bytes: 20_000_000, done: true }, 'a#1');
  t.regex(terminal.written(), /\r\u001b\[Kstate for b#2: 20\.0 MB, [\d,.]+ MB\/s, \d+\.\d s: complete\n$/);
  show({ ...progress, from: 'b#2', done: true }, 'b#2');
  t.true(terminal.written().includes('state from disk: 12.3 MB'));
  const file = stream(false);
  openTransfers(file.through)(progress, 'b#2');
  t.is(file.written(), '');
});

test('a process that is stopped by a signal restores cursor and wrapping, and ends by that signal', async (t) => {
  const progress = new URL('../../../../actors/operations/cli/progress.js', import.meta.url).href;
  const program = `
    import { openProgress } from '${progress}';
    const terminal = Object.assign(process.stdout, { isTTY: true, columns: 80, cursorTo: () => true, clearLine: () => true });
    openProgress(3, terminal).to(1);
    setInterval(() => undefined, 1000);`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let written = '';
  child.stdout.on('data', (chunk) => {
    if (written === '') child.kill('SIGINT');
    written += String(chunk);
  });
  const [, signal] = (await once(child, 'close')) as [number | null, string | null];
  t.is(signal, 'SIGINT');
  t.true(written.endsWith('\u001b[?25h\u001b[?7h'), JSON.stringify(written));
});
