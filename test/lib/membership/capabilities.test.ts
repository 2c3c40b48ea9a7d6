/** What later releases hide in the fields of earlier ones keeps its bytes, and reaches the protocol as plain fields. */
import test from 'ava';
import type { DomainId } from '../../../lib/ids.js';
import { controlMessage, type ControlMessage } from '../../../lib/membership/messages.js';
import { Reader, Writer } from '../../../lib/wire/bytes.js';
import { asReturning, capabilitiesOf, folderMark, traitsMark, withTimes } from '../../../lib/wire/capabilities.js';

const none = { release: 1, hasFolder: false, voters: 0, isReturning: false, holdsSwitch: false };

test('capabilities are white space around the metadata', (t) => {
  const times = { heartbeat: 5, timeout: 40 };
  const metadata = withTimes(asReturning(`{}${traitsMark({ voters: 3, isReturning: false })}${folderMark}`), times);
  t.is(metadata, '\r\n\r \r\n\r\n\n\n {}\t\t\t\n\r\r\r\n\t ');
  const all = { release: 6, hasFolder: true, voters: 3, isReturning: true, holdsSwitch: false };
  t.deepEqual(capabilitiesOf(metadata), { ...all, times });
});

test('the metadata of an earlier release has only the capabilities of that release', (t) => {
  t.deepEqual(capabilitiesOf('{"a":"b"}'), { ...none, times: undefined });
  t.deepEqual(capabilitiesOf('{} '), { ...none, release: 2, times: undefined });
  t.deepEqual(capabilitiesOf('{}\t '), { ...none, release: 2, hasFolder: true, times: undefined });
  t.like(capabilitiesOf(asReturning('{}\n\r\r \n\t ')), { release: 3, voters: 3, isReturning: true });
  t.is(asReturning('{} '), '{} ');
});

test('the ranking in a heartbeat travels among its strangers', (t) => {
  const heartbeat: ControlMessage = {
    kind: 'heartbeat',
    domain: 'a#17' as DomainId,
    number: 8,
    size: 2,
    suspected: [],
    lag: 0,
    strangers: [301],
    precedence: { isWritten: true, isMajority: false, isComplete: true, nodes: 2 },
    isEstablished: true,
  };
  const w = new Writer();
  controlMessage.write(w, heartbeat);
  const bytes = w.take();
  t.is(Buffer.from(bytes).toString('hex'), '04016111080200000386a8fcffffffff0ffeffffffffffff0fad02');
  t.deepEqual(controlMessage.read(new Reader(bytes)), heartbeat);
});
