/** When a gateway reads a replicated actor that clients watch. */
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { read, spawnReplicated } from '../../../../actors/index.js';
import { userOf, watching } from './asking.js';
import { listening, startSite } from './site.js';

/** Watches a counter that throws after it has added a negative number. Counts the calls of its `watch` rule. */
async function watchCounter(t: ExecutionContext) {
  const [{ system }] = await startSite(t);
  function add(state: { sum: number }, n: number): { sum: number } {
    state.sum += n;
    if (n < 0) throw new Error('too late');
    return state;
  }
  const actor = spawnReplicated(system, add, 'counter', {
    initialStateFunc: () => ({ sum: 0 }),
    onCrash: (_message, _error, ctx) => ctx.resume,
  });
  const calls = { count: 0 };
  const counter = expose(actor, { allow: () => true, watch: ({ sum }) => ((calls.count += 1), sum) });
  const server = createServer(gateway(system, { authenticate: userOf, expose: { counter } }));
  const stream = await watching(`${await listening(t, server)}/api`, ['counter']);
  await stream.untilValues(1);
  return { actor, calls, stream };
}

test('no read of a watched actor sets off another', async (t) => {
  const { actor, calls } = await watchCounter(t);
  const [before, from] = [calls.count, performance.now()];
  for (let i = 0; i < 200; i++) await read(actor, () => undefined, { linearizable: true });
  // the gateway also looks once a second
  const most = 2 + Math.ceil((performance.now() - from) / 1000);
  t.true(calls.count - before <= most, `${calls.count - before} calls of watch`);
});

test('a watcher sees a change of which no event tells', async (t) => {
  const { actor, stream } = await watchCounter(t);
  dispatch(actor, -5);
  t.deepEqual(await stream.untilValues(2), [0, -5]);
});
