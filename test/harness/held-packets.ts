/** Gives a simulated network back what a rule has taken from it. */
import { arriveLater, arriveOnStream, type Medium, type Station } from '../../transport/simulation/medium.js';
import type { SimulatedPacket } from '../../transport/simulation/network.js';

/** Delivers a packet that a rule has held. No rule sees it again. */
export function deliverHeld<S extends Station>(medium: Medium<S>, packet: SimulatedPacket): void {
  const peer = medium.processes.find(({ address }) => address === packet.to);
  if (peer === undefined) return;
  if (packet.kind !== 'stream') return arriveLater(medium, packet, peer, medium.options.delayMin);
  arriveOnStream(medium, packet, medium.now + medium.options.delayMin);
}
