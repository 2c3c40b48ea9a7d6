/** Streaming methods, errors and `exists` beside a real node of release 0.4.0. */
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import { itemsOf, Page } from '../../actors/objects/reading.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { freshDomain } from '../../harness/waiting.js';
import { load, needing } from './release.js';

const present = { ...core, ...objects };
const beside = needing(test.serial, '0.4.0');

class TooMany extends RangeError {
  override name = 'TooMany';
  most = 3;
  counts = [4];
}

const counter = objects.defineObject({
  state: () => 0,
  emits: 0,
  methods: {
    add: (ctx) => ++ctx.state,
    fail: () => Promise.reject(new TooMany('no')),
    async *count(ctx) {
      yield await Promise.resolve('counting');
      ctx.emit(++ctx.state);
      return ctx.state;
    },
  },
});

function open(t: ExecutionContext, domain: string, name: string, library: typeof present, replica: boolean) {
  const { logger } = rememberingLogger();
  const options = { ...patient, domain, name, logger, ...(library === present && { switchWhen: 'told' as const }) };
  const system = start({ name: `${name}-${domain}` }, library.groups(options));
  const leave = async () => void (await library.leaveDomain(system).catch(() => undefined));
  t.teardown(leave);
  const definition = library === present ? { ...counter, errors: { TooMany } } : counter;
  return { leave, tea: library.spawnObjects(system, definition, 'counters', { shards: 1, replica }).of('tea') };
}

beside('0.4.0 calls a streaming method for its result, and its receipts come with a gap', async (t) => {
  t.timeout(120_000);
  const older = await load<typeof present>('0.4.0', 'index.js', 'objects/index.js');
  const domain = freshDomain();
  const holder = open(t, domain, 'holder', present, true);
  t.is(await objects.callAs(holder.tea, new Page().next()).count(), 1);

  // it would take any unknown message for one about events
  const oldCaller = open(t, domain, 'old-caller', older, false);
  const events: unknown[] = [];
  older.emitted(oldCaller.tea).subscribe((each) => events.push(each));
  t.is(await oldCaller.tea.count(), 2);
  t.deepEqual(events, [{ kind: 'event', event: 2 }]);

  const caller = open(t, domain, 'caller', present, false);
  t.deepEqual(await itemsOf(caller.tea.count()), ['counting']);
  t.is(await open(t, domain, 'old-holder', older, true).tea.add(), 4);
  await holder.leave();
  const page = new Page();
  t.is(await objects.callAs(caller.tea, page.next()).count(), 1);
  t.deepEqual(page.items, ['gap']);
  t.deepEqual(await itemsOf(caller.tea.add()), []);
});

beside('0.4.0 reads and throws errors of listed classes, and tells whether an object exists', async (t) => {
  t.timeout(120_000);
  const older = await load<typeof present>('0.4.0', 'index.js', 'objects/index.js');
  const domain = freshDomain();
  const short = { name: 'TooMany', message: 'no', most: 3 };
  const holder = open(t, domain, 'holder', present, true);
  const { tea } = open(t, domain, 'caller', present, false);
  t.like(await t.throwsAsync(tea.fail(), { instanceOf: TooMany }), { ...short, counts: [4] });
  t.like(await t.throwsAsync(open(t, domain, 'old-caller', older, false).tea.fail()), short);
  await t.throwsAsync(open(t, domain, 'old-holder', older, true).tea.fail());
  await holder.leave();
  t.like(await t.throwsAsync(tea.fail(), { instanceOf: TooMany }), short);
  t.false(await objects.exists(tea));
  await tea.add();
  t.true(await objects.exists(tea));
});
