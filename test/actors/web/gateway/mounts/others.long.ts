/** The suite in further servers, and a check that waits for Bun's timeout. */
import { setTimeout as sleep } from 'node:timers/promises';
import { untilWaiting } from './checks.js';
import { inNext, served } from './servers.js';
import { testMount } from './suite.js';

testMount('next dev', inNext('dev'));
testMount('Deno.serve with HTTP/2', { ...served('deno', 'deno'), isHttp2: true });
testMount('Bun.serve', served('bun', 'bun'), {
  async 'a quiet call and a quiet stream outlast the idle timeout'(t, ann) {
    const stream = await ann.read('watch?watch=rooms/quiet');
    const held = ann.ask('rooms/hold?key=k', { method: 'POST' });
    const open = await untilWaiting(ann);
    await sleep(15_000);
    await open();
    t.is((await held).text, '"done"');
    await ann.call('erhöhe', 'quiet');
    t.deepEqual(await stream.untilValues(2), ['0', '1']);
  },
});
