/** Rule M12: a message that `BacklogFull` stops is kept, and an operator retries it once. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import { ask, explain, flush, groupRef, leave, type ReplicatedProps } from '../../../../actors/index.js';
import { decodeShown } from '../../../../actors/groups/admin/values.js';
import { failedBytesMax } from '../../../../lib/limits.js';
import { secondTier } from '../../../harness/tiers.js';
import { askingAt } from '../admin/asking.js';
import { type Got, messagesOf, recorder, started } from './kit.js';

const large = new Uint8Array(4_000_000);

/** A group whose function sends too much for each object, until its bug is mended. */
async function overflowing(t: ExecutionContext, props: ReplicatedProps<Got[], unknown> = {}) {
  const bug = { until: Infinity };
  const domain = await started(t, {
    nodes: 1,
    groups: { directory: 'data' },
    spawn: (system) =>
      recorder(
        system,
        'it',
        (message: string | { by: string }, ctx) => {
          if (message === 'timer') ctx.after(0, { by: 'timer' });
          if (message === 'send') ctx.send(ctx.self, { by: 'send' });
          if (typeof message === 'string' || ctx.position > bug.until) return;
          message.by = 'changed';
          for (;;) ctx.send(groupRef(system, 'absent'), large);
        },
        props,
      ),
  });
  const mend = (node: string) => (bug.until = memberOf(domain.node(node).actors).replica.position);
  return { domain, mend, it: (node: string) => domain.node(node).actors };
}

const codec = {
  name: 'json',
  encode: (value: unknown) => Buffer.from(JSON.stringify(value)),
  decode: (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString()),
};

for (const [title, props] of [
  ["the library's codec", {}],
  ['its own codec', { codec }],
] as const) {
  test.serial(`M12: a joiner retries each kind of message once, with ${title}`, async (t) => {
    const { domain, mend, it } = await overflowing(t, props);
    await t.throwsAsync(domain.until(ask(it('a'), { by: 'ask' }, { replies: 'one' })), { message: /kept as failed/ });
    for (const message of [{ by: 'dispatch' }, 'timer', 'send']) {
      dispatch(it('a'), message);
      await domain.advance(100);
    }
    await messagesOf(domain, (await domain.join('b')).actors);
    await domain.until(leave(it('a')));
    mend('b');
    const operator = askingAt(domain, 'a');
    const { rows } = await operator('it', 'failed.list', { offset: 0 });
    t.deepEqual(
      rows.map(({ wasAsked }) => wasAsked),
      [true, false, false, false],
    );
    t.deepEqual(decodeShown(rows[3]!.message), { by: 'send' });
    for (const outcome of ['done', 'unknown'])
      for (const { id, wasAsked } of rows)
        t.is<string, string>(await operator('it', wasAsked ? 'failed.remove' : 'failed.retry', { id }), outcome);
    t.deepEqual(await messagesOf(domain, it('b')), [
      'timer',
      'send',
      { by: 'dispatch' },
      { by: 'timer' },
      { by: 'send' },
    ]);
    t.is(explain(it('b')).failed, undefined);
    t.deepEqual(domain.check().violations, []);
  });
}

for (const [where, snapshotEvery] of [
  ['log', 1000],
  ['snapshot', 1],
] as const) {
  test.serial(`M12: a failed message and its retry survive a power loss in the ${where}`, async (t) => {
    const { domain, mend, it } = await overflowing(t, { durable: true, snapshotEvery });
    const restart = async () => {
      await domain.advance(2000);
      domain.losePower('a');
      return messagesOf(domain, (await domain.join('a')).actors);
    };
    dispatch(it('a'), { by: 'dispatch' });
    await domain.until(flush(it('a')));
    t.deepEqual(await restart(), []);
    mend('a');
    const operator = askingAt(domain, 'a');
    const { rows } = await operator('it', 'failed.list', { offset: 0 });
    await operator('it', 'failed.retry', { id: rows[0]!.id });
    t.deepEqual([await restart(), explain(it('a')).failed], [[{ by: 'dispatch' }], undefined]);
  });
}

secondTier.serial('M12: beyond the bound a message is dropped, counted and logged', async (t) => {
  const { domain, it } = await overflowing(t);
  const body = new Uint8Array(failedBytesMax / 9.5);
  for (let i = 0; i < 10; i++) {
    dispatch(it('a'), { by: 'dispatch', body });
    await messagesOf(domain, it('a'));
  }
  t.like(explain(it('a')).failed, { count: 9, dropped: 1 });
  t.regex(domain.log.join('\n'), /drops a message that BacklogFull has stopped/);
});
