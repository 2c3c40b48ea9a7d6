/**
 * Detects address conflicts. A seed answers with this node's own address: either the seed is this node, or another node
 * advertises the same address. Two such nodes can never connect, so the operator has to know.
 *
 * A self-check tells the cases apart. The node dials the seed and gives a random address in its handshake. If that
 * address arrives at its own listener, it has reached itself. Any other node sees a peer that hangs up.
 */
import { randomBytes } from 'node:crypto';
import { canonicalAddress, endpointAt, formatAddress, isLoopback, parseAddress } from '../addresses.js';
import type { ConnectionEvents } from '../connections/connection.js';
import type { Mesh } from './mesh.js';
import type { DialTarget } from './targets.js';

/** The search for a better address checks so many seeds. */
const seedsAskedMax = 16;

/** Reports once if another node answers at a seed with this node's address. `reachedFrom` is the connection's local address. */
export async function reportOwnAddress(mesh: Mesh, target: DialTarget, reachedFrom: string | undefined): Promise<void> {
  if (target.isOwnTold || !mesh.targets.seeds.has(target.key)) return;
  target.isOwnTold = true;
  const answer = await whoAnswers(mesh, target.key);
  if (answer === 'nobody') target.isOwnTold = false;
  if (answer !== 'another') return;
  const what = remedy(mesh.self, await betterAddress(mesh, reachedFrom));
  mesh.options.reporter.report(`seed-${target.key}`, `seed ${target.key}: ${what}`);
}

/** What to do where two nodes advertise one address. `better`: an address that leads to this node, if any is known. */
function remedy(self: string, better: string | undefined): string {
  const example =
    better === undefined
      ? "'host:port', of its machine, and with a port that is forwarded here if need be"
      : `'${better}'`;
  return (
    `another node there advertises ${self}, as this one does, so neither can ever reach the other: have each advertise an address at which ` +
    `only it is reached; for this one tcp({ advertise }) (--advertise) with ${example}`
  );
}

/** Another address of this node: a seed that leads here, or the address from which this node connects. */
async function betterAddress(mesh: Mesh, reachedFrom: string | undefined): Promise<string | undefined> {
  const asked = mesh.targets.otherSeeds.slice(0, seedsAskedMax);
  const answers = await Promise.all(asked.map(({ key }) => whoAnswers(mesh, key)));
  const leadsHere = asked[answers.indexOf('this node')]?.key;
  if (leadsHere !== undefined && leadsHere !== mesh.self) return leadsHere;
  const { host, port } = parseAddress(mesh.self);
  const from = reachedFrom?.replace(/^::ffff:/, '');
  return from === undefined || from === host || isLoopback(from) ? undefined : formatAddress(from, port);
}

/** Runs a self-check at an address. Never rejects. */
function whoAnswers({ selfChecks, dialler }: Mesh, at: string): Promise<'this node' | 'another' | 'nobody'> {
  // 96 random bits in the block for documentation (RFC 3849), where nobody has an address
  const address = canonicalAddress(endpointAt(Buffer.concat([Buffer.from('20010db8', 'hex'), randomBytes(12)]), 1));
  selfChecks.set(address, false);
  return new Promise((resolve) => {
    let hasAnswered = false;
    const end = (): void => {
      connection.drop();
      resolve(selfChecks.get(address) ? 'this node' : hasAnswered ? 'another' : 'nobody');
      selfChecks.delete(address);
    };
    const events: ConnectionEvents = {
      identified: () => (hasAnswered = true),
      // another node says next whether it has a connection to that address
      message: end,
      ended: end,
    };
    const connection = dialler.dial(at, events, address);
  });
}
