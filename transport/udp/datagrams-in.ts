/**
 * Receives datagrams: decrypts them or verifies their checksum. Counts and drops those that are damaged, foreign or not
 * authentic.
 *
 * With a key, each datagram is encrypted and authenticated. Without one, datagrams from other machines have a checksum.
 * On the loopback interface they never leave the machine's memory, and have neither.
 */
import type { RemoteInfo } from 'node:dgram';
import { formatAddress, isLoopback, type HostPort } from '../addresses.js';
import type { Reporter } from '../reporter.js';
import { isUnderKey } from '../encryption/frame.js';
import { verifyChecksum } from '../encryption/checksum.js';
import type { FrameRefusal, EncryptedDatagrams } from '../encryption/encrypted-datagrams.js';

/** What receiving needs. */
export interface DatagramsInOptions {
  /** This node. */
  readonly own: HostPort;
  /** Whether all nodes are on this machine. */
  readonly isLocal: boolean;
  /** Decrypts datagrams; null without a key. */
  readonly encrypted: EncryptedDatagrams | null;
  readonly reporter: Reporter;
  readonly received: (bytes: Uint8Array, from: string) => void;
}

/** Datagrams that were dropped, by reason. */
export type DatagramsInCounts = Readonly<Record<'damaged' | 'foreign' | FrameRefusal, number>>;

/** Receives datagrams. */
export interface DatagramsIn {
  readonly counts: DatagramsInCounts;
  /** Takes one that came for the multicast group. */
  readonly multicast: (bytes: Buffer, from: RemoteInfo) => void;
  /** Takes one that came for this node alone. */
  readonly unicast: (bytes: Buffer, from: RemoteInfo) => void;
  /** Receives nothing more. */
  close(): void;
}

/** Decrypts or verifies what arrives, and hands it on. */
export function receive(options: DatagramsInOptions): DatagramsIn {
  const { own, isLocal, encrypted, reporter, received } = options;
  const counts = { damaged: 0, foreign: 0, 'not authentic': 0, 'seen before': 0, 'not proven yet': 0 };
  let isClosed = false;

  function multicast(bytes: Buffer, from: RemoteInfo): void {
    if (from.port === own.port && from.address === own.host) return;
    // Linux gives a socket what came for its group over any interface on which some process has joined it
    if (isLocal && from.address !== own.host && !isLoopback(from.address)) {
      counts.foreign += 1;
      reporter.report('outside', `multicast from ${from.address}: not from this machine; dropped`);
      return;
    }
    unicast(bytes, from);
  }

  function unicast(bytes: Buffer, from: RemoteInfo): void {
    if (isClosed) return;
    if (encrypted !== null) openEncrypted(encrypted, bytes, from);
    else if (isUnderKey(bytes)) refuse('it is under a key, and this node has none', from);
    else openPlain(bytes, from);
  }

  function openPlain(bytes: Buffer, from: RemoteInfo): void {
    // Node allocates each datagram's memory anew: it is the receiver's. As a plain Uint8Array, because on a Buffer
    // `slice` means something else.
    const all = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const plain = isLocal ? all : verifyChecksum(all);
    const source = formatAddress(from.address, from.port);
    if (plain !== null) {
      received(plain, source);
      return;
    }
    counts.damaged += 1;
    reporter.report(
      'damaged',
      `datagram from ${source}: it was damaged on its way, or no node of ours sent it; dropped`,
    );
  }

  function openEncrypted(under: EncryptedDatagrams, bytes: Buffer, from: RemoteInfo): void {
    const opened = under.open(bytes);
    if (opened.kind === 'datagram') received(opened.bytes, opened.from);
    if (opened.kind !== 'refused') return;
    if (opened.why === 'not authentic') refuse('it is damaged, or under no key of this domain', from);
    else counts[opened.why] += 1;
  }

  function refuse(why: string, from: RemoteInfo): void {
    counts['not authentic'] += 1;
    reporter.report('not-authentic', `datagram from ${formatAddress(from.address, from.port)}: ${why}; dropped`);
  }

  return {
    counts,
    multicast,
    unicast,
    close() {
      isClosed = true;
    },
  };
}
