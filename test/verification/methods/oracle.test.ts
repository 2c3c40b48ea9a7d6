/** The oracle of `npm run verify -- methods` accepts each single run, and no mixture of two. */
import test from 'ava';
import type { Entry } from './effects.js';
import { hasRun } from './oracle.js';
import { classics } from './programs.js';

const add = (text = 'tea'): Entry => ({ by: 'order', action: 'add', text });
const take: Entry = { by: 'order', action: 'take', text: 'tea' };

function explains(title: string, lists: Record<string, Entry[]>, text: string): boolean {
  const { method } = classics.find((each) => each.title === title)!;
  return hasRun(
    { ...method, commits: false },
    {
      effects: { lists, stock: 0, credit: 0 },
      accepts: (answer) => answer.text === text,
      mayBreakOff: () => text === 'conflict',
    },
  );
}

test('parallel calls take effect in any order, each once and with its own answer', (t) => {
  t.true(explains('tea and cake', { x: [add(), add('cake')] }, 'ok 2 ok 3'));
  t.true(explains('tea and cake', { x: [add('cake'), add()] }, 'ok 3 ok 2'));
  t.false(explains('tea and cake', { x: [add('cake'), add()] }, 'ok 2 ok 3'));
  t.false(explains('tea and cake', { x: [add(), add('cake'), add('cake')] }, 'ok 2 ok 3'));
});

test('a call that nobody awaits any more still takes effect', (t) => {
  t.true(explains('tea fails beside cake', { y: [add('cake')] }, 'down'));
  t.false(explains('tea fails beside cake', {}, 'down'));
});

test('no run sees its own later withdrawal', (t) => {
  t.true(explains('read, then withdraw', { x: [take], y: [add()] }, '1 0 2'));
  t.false(explains('read, then withdraw', { x: [take] }, '0 1'));
});

test('a conflict explains the beginning of a run, but not two branches', (t) => {
  t.true(explains('withdraw and deposit', { x: [take] }, 'conflict'));
  t.false(explains('withdraw and deposit', { y: [add()] }, 'conflict'));
  t.false(explains('voucher or card', { x: [add('voucher')], y: [add('card')] }, 'conflict'));
});

test('a saga that succeeds has taken its stock', (t) => {
  t.true(explains('saga around a fetch', {}, 'down'));
  t.false(explains('saga around a fetch', {}, 'ok ok'));
});
