/** The name server of a cluster with one headless service: `cluster-dns.js HOST NAME ADDRESS...`. */
import { isIPv6 } from 'node:net';
import { nameServer } from '../transport/name-server.js';

const [host = '', name = '', ...addresses] = process.argv.slice(2);
const server = await nameServer({ teardown: () => undefined }, 53, host);
(isIPv6(host) ? server.aaaa : server.a).set(name, addresses);
console.log('serving');
