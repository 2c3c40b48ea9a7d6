/** `dialler.js DOMAIN`: dials the domain's node, whoever runs it, with a beacon of this user. Prints whether it was let in. */
import { connect } from 'node:net';
import { domainTag } from '../../../transport/addresses.js';
import { Beacon, readBeacons } from '../../../transport/beacons/beacon.js';
import { Listing } from '../../../transport/beacons/listing.js';
import { drawShare } from '../../../transport/encryption/key-agreement.js';
import { addressAt, socketName } from '../../../transport/local/unix-medium.js';
import { fingerprintOf, userHandshakes } from '../../../transport/local/user-handshake.js';

const domain = process.argv[2] ?? '';
const tag = domainTag(domain);
const share = drawShare();
const beacon = new Beacon();
await beacon.show(fingerprintOf(share.bytes));

const nodes = new Listing('local', domain, undefined).nodesIn([...readBeacons(), ...readBeacons()]);
const to = addressAt(nodes[0]?.port ?? 0);
const handshakes = userHandshakes({ tag, address: addressAt(beacon.port), share, isTrusted: () => true });
const socket = connect(socketName(tag, to));
socket.write(handshakes.connecting(to).handshakeMessage);
socket.once('data', () => socket.destroy());
socket.once('close', () => console.log(socket.bytesRead > 0 ? 'connected' : 'refused'));
