/** Opens a node's transport when it starts, and again when the node's address has changed. */
import { isLater } from '../../../lib/inspection/inspect.js';
import { turnAway } from '../../../lib/partitions/node.js';
import { messageOf } from '../../../transport/errors.js';
import type { Transport, TransportHandlers } from '../../../transport/transport.js';
import { InvalidOption } from '../errors/errors.js';
import { type Host, tell } from '../host/host.js';
import { holdKeys } from '../host/options/keys.js';
import { streamDown, take } from './input.js';
import { endHost } from './leave-domain.js';
import { restart } from './restart.js';
import { keepPidFile } from './pid-files.js';
import { watchScript } from './script-warnings.js';
import { openLetterbox } from './notices.js';
import { lackForSeveralMachines } from './several-machines.js';
import { quorumOf, startCore } from './starting.js';
import { openTransport } from './transport-opening.js';
import { inheritVotes, openDisk } from './folder.js';

/** Opens the transport and starts the core. If that fails, the host ends and `ready` rejects with the error. */
export async function openHost(host: Host): Promise<void> {
  try {
    const { keys, directory } = host.options;
    if (directory !== undefined) await openDisk(host, directory);
    if (keys !== undefined) {
      const held = await holdKeys(keys, (why) => host.log.warn(why));
      host.network.useKeys(held);
      const { ring } = held;
      const told = (): void =>
        void host.log.info(`keys, the one in use first: ${ring.keys.map(({ name }) => name).join(', ')}`);
      ring.watch(told);
      told();
    }
    const transport = await openTransport(host.options, host.network.keys?.ring, handlers(host));
    if (quorumOf(host, transport) === 'verified-deaths')
      await openLetterbox(host).catch(async (error: unknown) => {
        await transport.close();
        throw error;
      });
    if (host.life.phase !== 'opening') {
      host.network.keys?.close();
      host.network.letterbox?.close();
      await transport.close();
      return;
    }
    if (!transport.isLocal && host.options.quorum === 'verified-deaths') {
      await transport.close();
      throw new InvalidOption(
        `quorum 'verified-deaths' needs all nodes on one machine, but ${transport.description} reaches beyond it: ` +
          "use quorum: 'majority', or leave the option out",
      );
    }
    if (host.options.rekey && !transport.isProtected && !transport.isLocal) {
      await transport.close();
      throw new InvalidOption(
        `rekey: true needs a transport that encrypts with the domain's key, and ${transport.description} does not: use udpMulticast() or tcp()`,
      );
    }
    const lack = lackForSeveralMachines(host, transport);
    if (lack) {
      await transport.close();
      throw lack;
    }
    host.network.useTransport(transport);
    host.life.becomeRunning();
    host.log.info(`${host.incarnation.id} opens domain '${host.options.domain}': ${transport.description}`);
    keepPidFile(host);
    if (host.options.isScript) watchScript(host);
    startCore(host);
    inheritVotes(host);
    host.loop.wake();
  } catch (error) {
    const failure = error instanceof Error ? error : new Error(String(error));
    host.log.error(`${host.incarnation.id} cannot open domain '${host.options.domain}': ${failure.message}`);
    endHost(host, failure);
  }
}

function handlers(host: Host): TransportHandlers {
  const receive = (kind: 'datagram' | 'stream', bytes: Uint8Array, from: string): void => {
    const { core, rekeying } = host.incarnation;
    if (kind === 'datagram' && core && turnAway(core, bytes)) return;
    if (rekeying) rekeying.receive(kind, bytes, from);
    else take(host, kind, bytes, from);
  };
  return {
    datagram: (bytes, from) => receive('datagram', bytes, from),
    stream: (bytes, from) => receive('stream', bytes, from),
    streamDown: (to, why, wasUp) => streamDown(host, to, why, wasUp),
    error: (error) => void host.log.warn(`transport: ${error.message}`),
    arriving: (from) => tell(host, { kind: 'arriving', from }),
    tooLarge: () => tell(host, { kind: 'datagram-too-large' }),
    moved: (why) => void move(host, why),
  };
}

/**
 * Opens a second transport after this node's address has changed, because the other nodes still know it by the old
 * address.
 *
 * The node keeps its state and waits, since it may be the last one that has the state. When it hears at the new address
 * that the domain has gone on without it, it begins a new incarnation there.
 */
async function move(host: Host, why: string): Promise<void> {
  if (host.life.phase !== 'running' || host.network.isMoving) return;
  host.network.beginMove();
  const own = handlers(host);
  let next: Transport | undefined;
  const isPending = (): boolean => next !== undefined && next === host.network.next;
  const takeIf = (isAhead: boolean): void => {
    if (!isAhead || !isPending() || host.life.phase !== 'running') return;
    host.network.completeMove();
    restart(host, why);
  };
  try {
    const heard: TransportHandlers = {
      ...own,
      datagram(bytes, from) {
        const { core, domain, forced } = host.incarnation;
        // moves at once if this incarnation is in no domain, as when the old transport has brought the exclusion first:
        // it has nothing to lose
        takeIf(core !== undefined && ((domain === undefined && !forced) || isLater(core, bytes)));
        own.datagram(bytes, from);
      },
      moved(again) {
        // while this transport is pending, the old one reports the next change of address as well
        if (isPending()) host.network.endMove();
        else own.moved(again);
      },
    };
    next = await openTransport(host.options, host.network.keys?.ring, heard);
    host.network.prepareMove(next);
    host.log.warn(
      `${why}: ${host.incarnation.id} waits to hear from the others at ${next.address}; if this lasts, let them reach that address`,
    );
    if (host.life.hasEnded) host.network.endMove();
    else takeIf(host.incarnation.domain === undefined);
  } catch (error) {
    const failure = messageOf(error);
    host.log.warn(`${why}; the transport cannot be opened at the new address: ${failure}; this node tries again`);
    host.network.endMove();
  }
}
