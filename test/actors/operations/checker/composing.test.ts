/** SEND and TIMER accept good traces, and notice each way to break them. */
import test from 'ava';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { parseTrace } from '../../../../actors/operations/checker/parse.js';

/** Writes the records of one copy of a system state. */
class Replica {
  #count = 0;
  #view = 1;
  #mode = {};
  readonly #name: string;

  constructor(
    private readonly records: Traced[],
    private readonly p: string,
    private readonly g: string,
  ) {
    this.#name = `${p}/${records.length}`;
  }

  #add(fields: object): this {
    this.records.push({ t: this.records.length, p: this.p, g: this.g, ...fields } as Traced);
    return this;
  }

  #step(pos: number, fields: object): this {
    const place = { c: this.#name, i: this.#count++, dom: 'd', v: String(this.#view), pos, time: 0 };
    return this.#add({ ...place, ...this.#mode, ...fields });
  }

  /** Installs a view. `prev`: the process was in the view before. */
  view(k: number, m = [this.p], prev: string | null = null): this {
    this.#view = k;
    return this.#add({ e: 'view', v: String(k), k, m, primary: true, prev, joined: prev ? [] : m, left: [], dom: 'd' });
  }

  exclude(): this {
    return this.#add({ e: 'excluded', v: String(this.#view), why: 'cut off' });
  }

  block(): this {
    return this.#add({ e: 'blocked', v: String(this.#view) });
  }

  /** All further steps are replayed. */
  replay(): this {
    this.#mode = { replayed: true };
    return this;
  }

  enter(): this {
    return this.#step(0, { e: 'entered', prev: null });
  }

  resume(v: number, from: string | null, forced = false): this {
    const log = from ? { fromView: String(v - 1), fromDom: 'd' } : { fromView: null, fromDom: null };
    return this.#add({ e: 'resumed', v: String(v), dom: 'd', pos: 0, from, ...log, forced });
  }

  save(h: string): this {
    return this.#add({ e: 'saved', c: this.#name, i: this.#count, h });
  }

  load(h: string): this {
    return this.#add({ e: 'loaded', c: this.#name, h });
  }

  post(n: number, h = `h${n}`, f = 'f'): this {
    return this.#step(n, { e: 'posted', to: 'target', f, n, h });
  }

  outbox(op: string, n: number): this {
    return this.#step(0, { e: 'outbox', op, to: 'target', f: 'f', n });
  }

  take(n: number, pos = n, h = `h${n}`, f = 'f'): this {
    return this.#step(pos, { e: 'taken', from: 'source', f, n, h });
  }

  timer(op: string, n: number, at: number, time = at, pos = time): this {
    return this.#step(pos, { e: 'timer', op, n, at, time });
  }

  set(n: number, at: number, time = 0): this {
    return this.timer('set', n, at, time);
  }
}

type Story = (at: (p: string, g: string) => Replica) => unknown;

function recordsOf(story: Story): Traced[] {
  const records: Traced[] = [];
  story((p, g) => new Replica(records, p, g));
  return records;
}

/** What the two properties say. With `alive`, the run ends quiet. */
function sentencesOf(story: Story, alive?: string[]): string[] {
  const judge = (records: Traced[]) =>
    check(records, { quiesced: alive !== undefined, alive })
      .violations.filter(({ property }) => property === 'SEND' || property === 'TIMER')
      .map(({ sentence }) => sentence);
  const records = recordsOf(story);
  const sentences = judge(records);
  const reordered = judge([...records].sort((one, other) => other.p.localeCompare(one.p)));
  return reordered.length === sentences.length ? sentences : ['the order of the traces matters'];
}

const holds = test.macro((t, story: Story, alive?: string[]) => void t.deepEqual(sentencesOf(story, alive), []));
const breaks = test.macro((t, sentence: RegExp, story: Story, alive?: string[]) => {
  t.regex(sentencesOf(story, alive).join('\n'), sentence);
});

/** A source with three sends, and a target that has taken none. */
function pair(at: Parameters<Story>[0]) {
  return { source: at('a', 'source').view(1).post(1).post(2).post(3), target: at('b', 'target').view(1) };
}

const good: Story = (at) => {
  const { source, target } = pair(at);
  target.take(1).take(2, 2, '').take(3).save('s').set(1, 10).timer('fire', 1, 10);
  source.outbox('confirmed', 3);
  at('c', 'target').load('s').view(2).enter();
};

test('sends in order, of which the target refuses one', holds, good, ['a', 'b']);

test('the parser reads all these records, and both properties count them', (t) => {
  const records = recordsOf(good);
  const parsed = parseTrace('trace', records.map((record) => `${JSON.stringify(record)}\n`).join(''));
  t.deepEqual(parsed, { ok: true, records, torn: false });
  t.like(check(records).antecedents, { SEND: 3, TIMER: 1 });
});

test('a send twice', breaks, /send 1 of source to target is taken twice/, (at) => pair(at).target.take(1).take(1, 2));
test('an old send', breaks, /send 1 .* after send 2/, (at) => pair(at).target.take(1).take(2).take(1, 3));
test('a gap', breaks, /send 2 is left out/, (at) => pair(at).target.take(1).take(3));
test('a gap at the start', breaks, /send 1 is left out/, (at) => pair(at).target.take(2));
test('other content', breaks, /other content/, (at) => pair(at).target.take(1, 1, 'forged'));
test('a send from nowhere', breaks, /never posted/, (at) => pair(at).target.take(1).take(2).take(3).take(4));
test('a number twice', breaks, /send 3 .* posted after send 3/, (at) => pair(at).source.post(3));
test('a send that is forgotten', breaks, /send 1 .* forgotten/, (at) => pair(at).source.outbox('confirmed', 1));

test('a send again at a joiner whose state has it', breaks, /taken twice/, (at) => {
  pair(at).target.take(1).save('s');
  at('c', 'target').load('s').view(2).take(1, 5);
});

test('a send again after a restart that has lost it', holds, (at) => {
  pair(at).target.resume(1, null).take(1).save('s').take(2).take(3);
  at('c', 'target').load('s').take(2).resume(2, 'b').view(2).enter().take(3, 7);
});

for (const forced of [false, true]) {
  const story: Story = (at) => {
    pair(at).target.resume(1, null).take(1).save('s').take(2);
    at('c', 'target').load('s').resume(2, 'b', forced).view(2).enter().take(3, 7);
  };
  if (forced) test('a gap after forcing', holds, story);
  else test('a gap after a restart', breaks, /send 2 is left out/, story);
}

test('a target that begins anew repeats a send, and lacks an earlier one', holds, (at) => {
  pair(at).target.take(1).take(2);
  at('c', 'target').view(2).take(2).take(3);
});

test('a target that begins anew skips a send that nobody took', breaks, /send 2 is left out/, (at) => {
  pair(at).target.take(1);
  at('c', 'target').view(2).take(3);
});

test('traces that begin with a state from a disk', holds, (at) => {
  at('a', 'source').load('old').view(5).post(9).outbox('confirmed', 7);
  at('b', 'target').load('older').view(5).take(8).take(9).timer('fire', 4, 10);
});

test('a send at two positions', breaks, /differ in where they take send 1/, (at) => {
  pair(at).target.take(1);
  at('c', 'target').view(1).take(1, 2);
});

/** b ends view 1 without c, and dies. The group goes on from c, which ends that view in another order. */
function twoEnds(lacks?: 'flush' | 'replay' | 'loss'): Story {
  return (at) => {
    const { target } = pair(at);
    if (lacks !== 'flush') target.block();
    target.set(1, 5).take(1).timer('fire', 1, 5);
    const excluded = at('c', 'target').view(1).set(1, 5).block().exclude();
    if (lacks !== 'replay') excluded.replay();
    excluded.take(1, 2).timer('fire', 1, 5, 6);
    if (lacks !== 'loss') excluded.view(4);
  };
}

test('a group goes on from an excluded replica, which ends its view in another order', (t) => {
  t.deepEqual(sentencesOf(twoEnds()), []);
  t.like(check(recordsOf(twoEnds())).excused, [{ property: 'SEND' }, { property: 'TIMER' }]);
});

for (const lacks of ['flush', 'replay', 'loss'] as const)
  test(`two orders without a ${lacks}`, breaks, /where they take send 1\n.*where timer 1 fires/, twoEnds(lacks));

test('a log keeps the order of a flush, also before a force', breaks, /where they take send 1/, (at) => {
  pair(at).target.resume(1, null).block().take(1);
  at('c', 'target').replay().take(1, 2).resume(4, 'b', true).view(4);
});

test('two members of a lost flush must still agree', breaks, /where they take send 1/, (at) => {
  twoEnds()(at);
  at('d', 'target').view(1).block().take(1, 3);
});

test('a replica that goes on without a send', breaks, /differ in where they take send 1/, (at) => {
  pair(at).target.take(1).view(2).enter();
  at('c', 'target').view(2).enter();
});

for (const taken of ['kept', 'lost']) {
  const story: Story = (at) => {
    at('a', 'source').view(1, ['a', 'c']).post(1, 'lost');
    at('c', 'source').view(1, ['a', 'c']).view(2, ['c'], '1').post(1, 'kept').outbox('confirmed', 1);
    at('b', 'target').view(1).take(1, 1, taken);
  };
  if (taken === 'kept') test('a cause dies with its only replica', holds, story, ['b', 'c']);
  else
    test('the send of a dead cause takes the number of another', breaks, /dropped as a repetition of another/, story);
}

for (const when of ['before', 'after']) {
  const story: Story = (at) => {
    at('a', 'source').view(1, ['a', 'c']).view(2, ['a'], '1').post(1, 'agreed');
    at('b', 'target').view(1).take(1, 1, 'agreed');
    const excluded = at('c', 'source').view(1, ['a', 'c']).enter();
    if (when === 'before') excluded.post(1, 'alone');
    excluded.exclude().view(4).enter();
    if (when === 'after') excluded.post(1, 'alone');
    excluded.outbox('confirmed', 1);
  };
  if (when === 'before')
    test('a source goes on from an excluded replica, and gives up what that did alone', breaks, /repetition/, story);
  else test('a source goes on from an excluded replica, and uses a number again', breaks, /repetition/, story);
}

test(
  'the send of a dead cause',
  breaks,
  /send 2 .* its source has lost the cause/,
  (at) => {
    at('a', 'source').view(1, ['a', 'c']).post(1).post(2);
    at('c', 'source').view(1, ['a', 'c']).post(1).view(2, ['c'], '1').enter();
    at('b', 'target').view(1).take(1).take(2);
  },
  ['b', 'c'],
);

test('a later epoch overtakes', breaks, /after a send of a later epoch/, (at) => {
  const { source, target } = pair(at);
  source.post(1, 'new', 'g');
  target.take(1).take(1, 2, 'new', 'g').take(2, 3);
});

/** The three sends are from a backup, and one more is made during the hold. */
function heldPair(at: Parameters<Story>[0]) {
  const { source, target } = pair(at);
  return { source: source.outbox('set-aside', 3).post(1, 'during', 'g'), target };
}

function releasedPair(at: Parameters<Story>[0]): Replica {
  const { source, target } = heldPair(at);
  source.outbox('released', 3).post(2, 'after', 'g');
  return target.take(1).take(1, 2, 'during', 'g');
}

test('a send during a hold overtakes', holds, (at) => releasedPair(at).take(2, 3).take(3, 4).take(2, 5, 'after', 'g'));
test('a send after the release overtakes', breaks, /later epoch/, (at) =>
  releasedPair(at).take(2, 3, 'after', 'g').take(2, 4),
);
test('a released send twice', breaks, /twice/, (at) => releasedPair(at).take(1, 3));
test('released sends out of order', breaks, /left out/, (at) => releasedPair(at).take(3));
test('a released send that never comes', breaks, /send 3 .* never taken/, releasedPair, ['a', 'b']);
test('sends that stay aside', holds, (at) => heldPair(at).target.take(1, 1, 'during', 'g'), ['a', 'b']);
test('a send during a hold that never comes', breaks, /send 1 .* never taken/, heldPair, ['a', 'b']);
test('an epoch from before the hold overtakes', breaks, /later epoch/, (at) => {
  const { source, target } = pair(at);
  source.post(1, 'old', 'g').outbox('set-aside', 3);
  target.take(1, 1, 'old', 'g').take(1, 2);
});

test('a send that never comes', breaks, /send 3 .* never taken/, (at) => pair(at).target.take(1).take(2), ['a', 'b']);
test('a send on its way', holds, (at) => pair(at).target.take(1));
test('a send to an absent target', holds, pair, ['a']);
test('a send that the target holds up', holds, (at) => pair(at).source.outbox('held', 0), ['a', 'b']);
test(
  'a send that is held up no more',
  breaks,
  /never taken/,
  (at) => pair(at).source.outbox('held', 0).outbox('moving', 0),
  ['a', 'b'],
);

/** A state with timers 1 and 2 at time 10, and timer 3 at time 5. */
const clock = (at: Parameters<Story>[0], p = 'a') => at(p, 'clock').view(1).set(1, 10).set(2, 10).set(3, 5);

test('timers in their turns', holds, (at) => {
  for (const p of 'ab') clock(at, p).timer('fire', 3, 5).timer('cancel', 1, 10, 6).timer('fire', 2, 10, 12);
});
test('a timer twice', breaks, /timer 3 of clock fires twice/, (at) =>
  clock(at).timer('fire', 3, 5).timer('fire', 3, 5, 6),
);
test('an early timer', breaks, /fires 1 ms early/, (at) => clock(at).timer('fire', 3, 5, 4));
test('a deadline that has moved', breaks, /fires 2 ms early/, (at) => clock(at).timer('fire', 3, 3));
test('a cancelled timer', breaks, /after it was cancelled/, (at) =>
  clock(at).timer('cancel', 3, 5, 1).timer('fire', 3, 5),
);
test('a timer from nowhere', breaks, /never set/, (at) => clock(at).timer('fire', 4, 5));
test('a later deadline first', breaks, /timer 1 .* before timer 3/, (at) =>
  clock(at).timer('fire', 1, 10).timer('fire', 3, 5, 11),
);
test('a younger timer first', breaks, /timer 2 .* before timer 1/, (at) =>
  clock(at).timer('fire', 3, 5).timer('fire', 2, 10).timer('cancel', 1, 10, 11),
);
test('a timer that is passed over for good', breaks, /before timer 3/, (at) => clock(at).timer('fire', 1, 10), ['a']);

test('a timer of onView', holds, (at) => at('a', 'clock').view(1).set(1, -21, 100).timer('fire', 1, 150));
test('an early timer of onView', breaks, /5 ms early/, (at) =>
  at('a', 'clock').view(1).set(1, -21, 100).timer('fire', 1, 115),
);

test('a timer at two positions', breaks, /differ in where timer 3 fires/, (at) => {
  clock(at, 'a').timer('fire', 3, 5);
  clock(at, 'b').timer('fire', 3, 5, 6);
});

test('a timer again from a snapshot that was taken after it', breaks, /fires twice/, (at) => {
  clock(at).timer('fire', 3, 5).save('s');
  at('b', 'clock').load('s').view(2).timer('fire', 3, 5, 9);
});

test('a timer again after a restart that has lost its firing', holds, (at) => {
  clock(at).save('s').timer('fire', 3, 5);
  at('b', 'clock').load('s').view(2).enter().timer('fire', 3, 5, 9);
});

for (const times of [1, 2]) {
  const story: Story = (at) => {
    at('a', 'source').view(1, ['a', 'c']).view(2, ['a'], '1').post(1, 'agreed');
    const target = at('b', 'target').view(1).take(1, 1, 'agreed');
    at('c', 'source').view(1, ['a', 'c']).post(1, 'alone').exclude().view(4).enter().outbox('confirmed', 1);
    for (let i = 0; i < times; i++) target.take(1, 2 + i, 'alone', 'f then g');
  };
  if (times === 1) test('a displaced send arrives under another name', holds, story);
  else test('a displaced send twice', breaks, /taken after send 1/, story);
}

test('an excuse names its sends', (t) => {
  const records = recordsOf((at) => {
    pair(at).target.take(1);
    at('c', 'target').view(2).take(2);
  });
  t.like(check(records).excused, [{ events: [{ e: 'taken', n: 1 }] }]);
});

test('a loss of history excuses no later gap', breaks, /send 2 is left out/, (at) => {
  pair(at).target.resume(1, null).save('r');
  at('c', 'target').load('r').resume(2, 'b', true).view(2).enter().take(1).save('s').take(2);
  at('d', 'target').load('s').resume(3, 'c').view(3).enter().take(3, 7);
});

test('an overdue timer', breaks, /timer 1 .* never fires/, (at) => clock(at).set(4, 1e6, 20).set(5, 1e6, 20_000), [
  'a',
]);
