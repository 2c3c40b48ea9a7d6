/**
 * A switch in user space that delays and loses IP packets. So handshakes, repetitions and congestion control are those
 * of the system's own TCP.
 *
 * The switch reads a TUN device, in a network namespace of its own. It exchanges source and destination of each packet,
 * which keeps all checksums, and writes the packet back. So a port of {@link farHost} leads to the same port here.
 */
import { execFileSync } from 'node:child_process';
import { constants, openSync, readSync, writeSync } from 'node:fs';
import { Queue } from '../../lib/queue.js';
import { codeOf } from '../../transport/errors.js';
import { millis } from '../clock.js';
import { type Path, delayOn, isLostOn } from './path.js';

/** The addresses on both sides of the switch. */
export const nearHost = '10.79.0.1';
export const farHost = '10.79.0.2';

const device = 'far0';
const packetBytesMax = 1500;
/** Where an IPv4 header has its addresses. */
const sourceAt = 12;
const destinationAt = 16;

/** Makes the device. Node.js has no `ioctl`, so Perl calls TUNSETIFF, with IFF_TUN and IFF_NO_PI. */
function openDevice(congestion: string): number {
  const fd = openSync('/dev/net/tun', constants.O_RDWR | constants.O_NONBLOCK);
  const script = `ioctl(STDOUT, 0x400454ca, $_ = pack('Z16 s x22', '${device}', 0x1001)) or die $!;
    fcntl(STDOUT, F_SETFL, O_NONBLOCK) or die $!`;
  execFileSync('perl', ['-MFcntl', '-e', script], { stdio: ['ignore', fd, 'pipe'] });
  const commands = [
    'link set lo up',
    `link set ${device} txqueuelen 20000 up`,
    `address add ${nearHost} dev ${device}`,
    `route add ${farHost} dev ${device} congctl ${congestion}`,
  ];
  execFileSync('ip', ['-batch', '-'], { input: commands.join('\n'), stdio: 'pipe' });
  return fd;
}

/** The next packet that waits in the device, or null. */
function readPacket(fd: number): Buffer | null {
  const buffer = Buffer.allocUnsafe(packetBytesMax);
  try {
    return buffer.subarray(0, readSync(fd, buffer));
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return null;
    throw error;
  }
}

function turnRound(packet: Buffer): void {
  const source = packet.readUInt32BE(sourceAt);
  packet.writeUInt32BE(packet.readUInt32BE(destinationAt), sourceAt);
  packet.writeUInt32BE(source, destinationAt);
}

/** Runs the switch until this process ends. Packets keep their order, as in the queues of one route. */
export function runSwitch(path: Path, congestion: string): void {
  const fd = openDevice(congestion);
  const underWay = new Queue<{ readonly at: number; readonly packet: Buffer }>();
  setInterval(() => {
    const now = millis();
    for (let next = underWay.first; next && next.at <= now; next = underWay.first) {
      writeSync(fd, next.packet);
      underWay.shift();
    }
    const at = now + delayOn(path);
    for (let packet = readPacket(fd); packet; packet = readPacket(fd)) {
      if (packet.readUInt8(0) >> 4 !== 4 || isLostOn(path)) continue;
      turnRound(packet);
      underWay.push({ at, packet });
    }
  }, 1);
}
