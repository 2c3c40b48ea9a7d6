/** Votes that release 0.6.0 has written read as what they meant. test/actors/storage/disk/kept opens whole directories. */
import test from 'ava';
import { readStoredVotes } from '../../lib/legacy/votes.js';
import { writeVotes } from '../../lib/membership/restart/votes-form.js';
import { Malformed } from '../../lib/wire/bytes.js';

/** Format 8, with both switches. It has each mark of a node and of a group, and both spellings of a seat. */
const stored = Uint8Array.fromBase64(
  'AQEBAWEBBR8ARrwFAQMBYQEEYXQtYQEALA0NCgoNCiANDQ0NDQoNCgoKCiB7InpvbmUiOiJ4IHkifQ0JCQkKDQ0NCgkgAAEBAXMCBGF0LXMBAC' +
    'UNDQoKDQoKIA0NDQ0NCg0KCgogW3t9LFsiZyJdCV0JCQkKIAogAAEBAW8DBGF0LW8BAAt7ImEiOiJiIn0JIAABAQQBAWcAAgFjBAEAAgIBeAAC' +
    'CmMsIHNoYXJkZWQEAQACAwZ4KzBvZjICAgpjLCBkdXJhYmxlBAEAAgQEYm90aAACDWMsIGJvdGggc2lkZXMEAQACAwEBdgcEYXQtdgEBaAgEYX' +
    'QtaAEDAQABBGdvbmUBAXgCAQUFBgFhAQEAAW8DBGF0LW8BAAt7ImEiOiJiIn0JIAABBQABdgcACAFhAQADAWQBYQEAAgpjLCBkdXJhYmxlAgEB' +
    'AgAGBQYBYQEBAAFvAwRhdC1vAQALeyJhIjoiYiJ9CSAAAQcBdgcIAWEBAAMBZAFhAQACCmMsIGR1cmFibGUBBngrMG9mMgEBdgcCAwEAAQFlCQ' +
    'c=',
);

test("the white space around a node's metadata becomes fields", (t) => {
  const [voter, script, oldest] = readStoredVotes(stored).config?.nodes ?? [];
  t.like(voter, { id: 'a#1', metadata: '{"zone":"x y"}', voters: 3, hasFolder: true, isScript: false });
  t.like(voter, { isReturning: true, heartbeat: 50, timeout: 2000 });
  t.like(script, { metadata: '[{},["g"]]', voters: 0, hasFolder: false, isScript: true, isReturning: false });
  t.like(oldest, { metadata: '{"a":"b"}', voters: 0, hasFolder: true, heartbeat: 70, timeout: 700 });
});

test("the suffix of a codec's name becomes the group's mode", (t) => {
  const usual = { kind: 'replicated', order: 'total', codec: 'c' };
  t.deepEqual<unknown, unknown>(
    Array.from(readStoredVotes(stored).config?.groups.values() ?? [], ({ settings }) => settings),
    [
      usual,
      { ...usual, mode: 'sharded' },
      { ...usual, mode: 'durable', hasCoordinator: true },
      { ...usual, mode: 'partitionable' },
    ],
  );
});

test('a change reads the same whether it was accepted or decided, and has no switch', (t) => {
  const { configChanges, accepted } = readStoredVotes(stored);
  t.like(configChanges[0]?.changes, [
    { kind: 'join' },
    { kind: 'seat', node: 'v#7' },
    { settings: { mode: 'durable' } },
  ]);
  t.deepEqual(accepted?.configChange.changes, configChanges[0]?.changes);
});

test('the ballots, the roster and the ledger stay', (t) => {
  const votes = readStoredVotes(stored);
  t.like(votes, { incarnations: [1], promised: { round: 2, rank: 1 }, accepted: { ballot: { round: 2, rank: 0 } } });
  t.like(votes, { isUnwritten: true, config: { id: 'a#1', number: 5, rules: { quorum: 'verified-deaths' } } });
  t.like(votes.config?.roster, { voters: 3, vacant: [{ id: 'v#7' }], holders: [{ id: 'h#8', groups: ['g', 'gone'] }] });
  t.is(votes.config?.turns?.get('x'), 2);
  t.like(votes.ledger.groupRecords.get('x+0of2'), { former: [{ node: 'v#7', joined: 2, last: 3 }], isWhole: true });
  t.like(votes.ledger, { ended: ['e#9'] });
});

test('old votes lose nothing when they are written in the newest form', (t) => {
  const votes = readStoredVotes(stored);
  t.deepEqual(readStoredVotes(writeVotes(votes)), votes);
});

test('old votes that are cut short are refused', (t) => {
  // the last byte may be missing
  for (let length = 0; length < stored.length - 1; length++)
    t.throws(() => readStoredVotes(stored.subarray(0, length)), { instanceOf: Malformed });
});
