/** The commands and recovery RPCs that one Socket.IO server sends to the others. */
import type { BroadcastFlags, Room } from 'socket.io-adapter';

/** The sockets that an operation is for. */
export interface SocketSelection {
  readonly rooms: readonly Room[];
  readonly except: readonly Room[];
  readonly flags: BroadcastFlags;
}

/** A packet of Socket.IO. It has an id if it wants an acknowledgement. */
export interface SocketIoPacket {
  readonly type: number;
  readonly data: readonly unknown[];
  readonly id?: number;
}

/** The types of packets, as Socket.IO's protocol numbers them. */
export const packetTypes = { event: 2, ack: 3 } as const;

/** What a program can do with a namespace. */
export type NamespaceOperation =
  | { readonly kind: 'broadcast' | 'broadcast-with-ack'; readonly packet: SocketIoPacket }
  | { readonly kind: 'join' | 'leave'; readonly rooms: Room[] }
  | { readonly kind: 'disconnect'; readonly close: boolean }
  | { readonly kind: 'fetch' }
  | { readonly kind: 'emit' | 'emit-with-ack'; readonly args: readonly unknown[] };

/** An operation on the sockets of one namespace. */
export type Command = NamespaceOperation & { readonly namespace: string; readonly target: SocketSelection };

/** What servers ask each other for connection state recovery. `heir` (the successor) and `owner` are server ids. */
export type RecoveryRpc =
  | { readonly kind: 'claim'; readonly within: string; readonly pid: string; readonly offset: string }
  | { readonly kind: 'roll-call' }
  | { readonly kind: 'adopt' | 'back-up'; readonly heir: string; readonly owner: string }
  | { readonly kind: 'hand-over' | 'copy'; readonly owner: string };

/** No namespace has this name. It marks the RPCs of recovery, and commands that no server acts on. */
export const noNamespace = { namespace: '' } as const;

/** Tells an RPC from a command. */
export function isRecoveryRpc(request: Command | RecoveryRpc): request is RecoveryRpc {
  return (request as Command).namespace === noNamespace.namespace;
}
