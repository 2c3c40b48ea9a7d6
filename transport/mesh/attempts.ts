/** Dials the targets of a mesh, and records who answers or why the attempt fails. */
import { brokenProtocol, noAnswer } from '../connections/connection.js';
import { MessageKind } from '../connections/messages.js';
import { reportOwnAddress } from './address-conflicts.js';
import type { ConnectAttempt, Mesh } from './mesh.js';
import type { DialTarget } from './targets.js';

const absenceRemedy = 'start its node, or check the address and the firewall';

/** Dials whoever ought to be connected and is not. */
export function dialDue(mesh: Mesh): void {
  if (mesh.isClosing) return;
  const isLinked = (peer: string): boolean => Boolean(mesh.peers.get(peer)?.link);
  for (const target of mesh.targets.due(performance.now(), isLinked)) beginAttempt(mesh, target);
}

/** Dials a target for which no attempt is under way. */
export function beginAttempt(mesh: Mesh, target: DialTarget): void {
  const obstacle = mesh.options.medium.obstacle?.(target.key) ?? null;
  if (obstacle !== null) return refuse(mesh, target, obstacle);
  const connection = mesh.dialler.dial(target.key, {
    connected: () => (target.muteSince ??= performance.now()),
    identified: (address) => identified(mesh, attempt, address),
    message: (kind, bytes) => {
      if (attempt.peer.link === connection) mesh.receive(attempt.peer, connection, kind, bytes);
      else replied(mesh, attempt, kind, bytes);
    },
    ended: (why, code) => {
      if (attempt.peer.attempts.has(attempt)) failed(mesh, attempt, why, code);
      else mesh.noteEnd(attempt.peer, connection, why);
    },
  });
  const attempt: ConnectAttempt = { target, connection, peer: mesh.at(target.key), isHeld: false, peerHas: false };
  target.isDialled = true;
  attempt.peer.attempts.add(attempt);
}

/** Gives up a target that this node can never reach. */
function refuse(mesh: Mesh, target: DialTarget, obstacle: string): void {
  report(mesh, target, obstacle);
  target.retryAt = Infinity;
  const peer = mesh.peers.get(target.key);
  if (peer !== undefined) mesh.doom(peer, obstacle);
}

/** The other end has given its address in the handshake. */
function identified(mesh: Mesh, attempt: ConnectAttempt, address: string): void {
  const { target, connection, peer: expected } = attempt;
  const fault = mesh.options.medium.addressFault(address);
  if (fault !== null) return connection.fail(fault);
  mesh.targets.noteAnswer(target, address, performance.now());
  if (address === mesh.self) {
    void reportOwnAddress(mesh, target, connection.socket.localAddress);
    mesh.abandon(attempt);
    return mesh.settle(expected, 'this node itself is there');
  }
  if (address === expected.address) return;
  expected.attempts.delete(attempt);
  attempt.peer = mesh.at(address);
  attempt.peer.attempts.add(attempt);
  mesh.settle(expected, `another node answers there: ${address}`);
}

/** The other end says whether it believes that the two nodes are connected. */
function replied(mesh: Mesh, attempt: ConnectAttempt, kind: number, bytes: Uint8Array): void {
  if (kind !== MessageKind.reply || attempt.isHeld || bytes.length !== 1)
    return attempt.connection.fail('it broke the protocol: no answer to the greeting');
  attempt.peerHas = bytes[0] !== 0;
  mesh.decide(attempt);
}

function failed(mesh: Mesh, attempt: ConnectAttempt, why: string, code: string | undefined): void {
  const { target, peer } = attempt;
  mesh.forget(attempt);
  const how = code === noAnswer ? 'mute' : code === 'ECONNREFUSED' ? 'refused' : 'other';
  const now = performance.now();
  mesh.targets.noteFailure(target, how, now);
  if (peer.link === null && peer.arriving.size === 0) {
    if (code === undefined || code === brokenProtocol) report(mesh, target, why);
    else if (mesh.targets.noteAbsence(target, now)) report(mesh, target, `${why}; ${absenceRemedy}`);
  }
  mesh.settle(peer, why);
}

/** Logs a seed's fault, unless it is the same as before. Faults of the domain's nodes are for the failure detector. */
function report({ targets, options }: Mesh, target: DialTarget, why: string): void {
  if (!options.logsSeeds || !targets.seeds.has(target.key) || target.fault === why) return;
  target.fault = why;
  options.reporter.report(`seed-${target.key}`, `seed ${target.key}: ${why}; it is tried again and again`);
}
