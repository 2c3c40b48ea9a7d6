/** A name server, by default on loopback, as small as one can be. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { formatAddress } from '../../transport/addresses.js';

/** Answers from a table; `dead`: not at all. `failing`: it has failed for these, by 'type name'. */
export interface NameServer {
  readonly address: string;
  readonly a: Map<string, string[]>;
  readonly aaaa: Map<string, string[]>;
  readonly srv: Map<string, { readonly port: number; readonly name: string }[]>;
  readonly failing: Set<string>;
  dead: boolean;
}

/** Numbers of the records that it knows. */
export const types = { a: 1, aaaa: 28, srv: 33 } as const;

function nameBytes(name: string): Buffer {
  const labels = name.split('.').map((label) => Buffer.concat([Buffer.of(label.length), Buffer.from(label)]));
  return Buffer.concat([...labels, Buffer.of(0)]);
}

function sixBytes(host: string): Buffer {
  const [head = '', tail = ''] = host.split('::');
  const groups = (text: string) => (text === '' ? [] : text.split(':').map((each) => Number.parseInt(each, 16)));
  const [front, back] = [groups(head), groups(tail)];
  const all = [...front, ...Array.from({ length: 8 - front.length - back.length }, () => 0), ...back];
  return Buffer.concat(all.map((each) => Buffer.of(each >> 8, each & 0xff)));
}

/** Opens one; port 0: one of the system's choice. */
export async function nameServer(
  t: { teardown(end: () => void): void },
  port = 0,
  host = '127.0.0.1',
): Promise<NameServer> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  t.teardown(() => socket.close());
  socket.on('message', (query, from) => {
    if (server.dead) return;
    let at = 12;
    const labels: string[] = [];
    for (let length = query.readUInt8(at); length > 0; length = query.readUInt8(at)) {
      labels.push(query.toString('latin1', at + 1, at + 1 + length));
      at += 1 + length;
    }
    const end = at + 5;
    const type = query.readUInt16BE(at + 1);
    const name = labels.join('.');
    const data =
      type === types.a
        ? (server.a.get(name) ?? []).map((host) => Buffer.from(host.split('.').map(Number)))
        : type === types.aaaa
          ? (server.aaaa.get(name) ?? []).map(sixBytes)
          : (server.srv.get(name) ?? []).map((each) =>
              Buffer.concat([Buffer.of(0, 0, 0, 0, each.port >> 8, each.port & 0xff), nameBytes(each.name)]),
            );
    const isKnown = server.a.has(name) || server.aaaa.has(name) || server.srv.has(name);
    const header = Buffer.alloc(12);
    query.copy(header, 0, 0, 2);
    const isFailing = server.failing.has(`${type} ${name}`);
    header.writeUInt16BE(0x8180 | (isFailing ? 2 : isKnown ? 0 : 3), 2);
    header.writeUInt16BE(1, 4);
    if (isFailing) data.length = 0;
    header.writeUInt16BE(data.length, 6);
    const answers = data.map((each) =>
      Buffer.concat([Buffer.of(0xc0, 12, 0, type, 0, 1, 0, 0, 0, 1, each.length >> 8, each.length & 0xff), each]),
    );
    socket.send(Buffer.concat([header, query.subarray(12, end), ...answers]), from.port, from.address);
  });
  socket.bind(port, host);
  await once(socket, 'listening');
  const server: NameServer = {
    address: formatAddress(host, socket.address().port),
    a: new Map(),
    aaaa: new Map(),
    srv: new Map(),
    failing: new Set(),
    dead: false,
  };
  return server;
}
