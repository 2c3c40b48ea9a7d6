/** Begins a node's incarnation: creates the core with the options from the user and the transport. */
import { nodeId } from '../../../lib/ids.js';
import { encryptedSectionBytes } from '../../../lib/keying/group-keys.js';
import type { Forced } from '../../../lib/membership/outputs.js';
import { createNode, defaults } from '../../../lib/node/node.js';
import type { FormerNode } from '../../../lib/state/options.js';
import { KeyPair } from '../../../transport/encryption/key-agreement.js';
import { Rekeying } from '../../../transport/encryption/rekeying.js';
import type { Transport } from '../../../transport/transport.js';
import { createRequests } from '../queues/requests.js';
import { authorizeFor } from '../host/callbacks/authorizing.js';
import { writeSummaries } from '../host/reports/summaries.js';
import type { Host } from '../host/host.js';
import type { IncarnationState } from '../host/incarnation/incarnation-state.js';
import { noticesStalls } from '../host/options/options.js';
import { openTrace } from '../host/incarnation/trace-writer.js';
import { Extensions } from '../host/runtime/extensions.js';
import { reportOf } from '../member/composing/describing.js';
import { claimDirectory, dataDirectoryOf } from './folder.js';
import { streamDown, take } from './input.js';

/** The share of a socket's receive buffer that multicasts may fill. The rest is for other packets. */
const windowShare = 0.8;
const windowBytesMin = 128 * 1024;
const windowBytesMax = 4 * 1024 * 1024;
/**
 * Joiners echo a random challenge below this limit, to prove their address. There are too many numbers to try them all.
 */
const challengeLimit = 2 ** 47;

/** Creates an incarnation, the first one or the one after `former`. The core is added when the transport is open. */
export function newIncarnation(
  { options, runtime, incarnation: former }: Pick<Host, 'options' | 'runtime'> & Partial<Pick<Host, 'incarnation'>>,
  forced?: Forced,
): IncarnationState {
  const incarnation = runtime.incarnation();
  const id = nodeId(options.name, incarnation);
  return {
    id,
    number: incarnation,
    forced,
    multicastsByGroup: new Map(),
    lastLeft: 0,
    requests: createRequests(),
    trace: openTrace(options, id, runtime, former === undefined),
    core: undefined,
    rekeying: undefined,
    domain: undefined,
    departed: new Set(),
    strangers: new Map(),
    posted: 0,
    extensions: new Extensions(),
  };
}

/** Creates the core of the current incarnation, with what the last one has passed on. The transport must be open. */
export function startCore(host: Host, former?: FormerNode): void {
  const { options, incarnation, runtime } = host;
  const { transport } = host.network;
  if (!transport) return;
  const rekeying = (incarnation.rekeying = options.rekey ? rekeyOver(host, transport) : undefined);
  host.clock.start();
  transport.directories?.show(undefined);
  const share = Math.floor(transport.receiveBufferBytes * windowShare);
  incarnation.core = createNode(
    {
      ...options,
      incarnation: incarnation.number,
      address: transport.address,
      wall: host.clock.wall,
      seed: runtime.random(2 ** 31),
      trace: incarnation.trace !== undefined,
      bootstraps: incarnation.forced === 'found',
      process: runtime.process,
      letterbox: host.network.letterbox?.address ?? '',
      dataDirectory: transport.isLocal ? dataDirectoryOf(host) : null,
      claimsDirectory: () => claimDirectory(host),
      showsOnlyOtherDirectories: (id) => transport.directories?.showOnlyOthers(id) === true,
      isLocal: transport.isLocal,
      hasFolder: options.directory !== undefined && !options.isScript,
      isReturning: former !== undefined,
      // a script holds no replicas, so no group may resume from a state that it has kept
      former: former && options.isScript ? { ...former, copies: new Map() } : former,
      publicKey: rekeying?.keyPair.publicKey ?? '',
      authorize: authorizeFor(host),
      summaries: (observerIdentity) => writeSummaries(host, observerIdentity, reportOf),
      isTapped: () => host.observers.watcher?.isListening() === true,
      // no challenge where nobody can forge an address, or where no outsider can send
      challenge: transport.isLocal || transport.isProtected ? null : () => 1 + runtime.random(challengeLimit),
      quorum: quorumOf(host, transport),
      relayAbove: defaults.relayAbove,
      datagramBytesMax: transport.datagramBytesMax - (rekeying ? encryptedSectionBytes : 0),
      isLossless: transport.isLossless === true,
      windowBytes: options.windowBytes ?? Math.min(windowBytesMax, Math.max(windowBytesMin, share)),
      farFrom: defaults.farFrom,
      slabBytes: defaults.slabBytes,
    },
    runtime.now(),
  );
}

/**
 * The quorum rule from the options. By default it is `verified-deaths` if all nodes are processes of this machine,
 * because then the operating system can tell which of them are dead.
 */
export function quorumOf(host: Host, transport: Transport): 'majority' | 'verified-deaths' {
  const { quorum, heartbeat, timeout } = host.options;
  const isFit = transport.isLoopback && noticesStalls(heartbeat, timeout);
  return quorum ?? (isFit ? 'verified-deaths' : 'majority');
}

/** Encrypts messages and states with group keys on their way to the transport. */
function rekeyOver(host: Host, transport: Transport): Rekeying {
  const { incarnation } = host;
  return new Rekeying({
    domain: host.options.domain,
    self: incarnation.id,
    keyPair: new KeyPair(),
    transport,
    clock: host.runtime,
    take: (kind, bytes, from) => take(host, kind, bytes, from),
    streamDown: (to, why) => {
      if (host.incarnation === incarnation) streamDown(host, to, why, false);
    },
    warn: (message) => host.log.warn(message),
  });
}
