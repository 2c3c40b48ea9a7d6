/**
 * The bytes that are the same in every packet version (rule V1). A release that wrote them differently could not
 * recognise earlier ones, not even to be refused. Never accept a difference here.
 */
import test from 'ava';
import { packetOf, packetVersion, readOtherVersion, Section, tagOf, whose } from '../../lib/wire/packet.js';

const header = { domain: 0x01020304, source: 300, destination: 17, lineage: 0x05060708, number: 9 };
const noticeIn = (version: number): string =>
  `4e47${version.toString(16).padStart(2, '0')}04030201080706050900000000000000ac02110001000001`;

test('a notice has the same bytes as ever, but for its version', (t) => {
  t.is(packetOf(header, [Section.notice, Uint8Array.of(1)]).toHex(), noticeIn(packetVersion));
  t.is(tagOf('shop'), 0xa847e0a9);
});

test('a notice of any other version is recognised', (t) => {
  for (const version of [packetVersion - 1, packetVersion + 1, 255]) {
    const bytes = Uint8Array.fromHex(noticeIn(version));
    t.is(whose(bytes, header.domain), 'another-version');
    t.deepEqual(readOtherVersion(bytes), { version, source: 300, isOfMember: true, isNotice: true, hasWaited: true });
  }
});
