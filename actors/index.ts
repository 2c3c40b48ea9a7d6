/**
 * nact-groups: virtually synchronous process groups for nact. This file exports the whole public API.
 *
 * @module nact-groups
 */
import './api/nact-types.js';

export { domain, leaveDomain, ready } from './api/domain.js';
export type { Domain, LeaveDomainOptions } from './api/domain.js';
export { explain, flush, leave, multicast, read } from './api/members.js';
export { isWritable, readiness } from './api/writable.js';
export type { Readiness } from './api/writable.js';
export { switchRelease, switchVersion, versions } from './api/versions.js';
export type * from './types/versions.js';
export { deliveries, events, status, views } from './api/streams.js';
export type { DomainKeys } from './node/domain-keys.js';
export { ask } from './messages/asking.js';
export { digestOf } from './api/digest-of.js';
export { environment } from './api/environment.js';
export type { Environment } from './api/environment.js';
export { backup, restore } from './api/backups.js';
export type * from './types/backups.js';
export { serveOperators } from './api/serve-operators.js';
export type * from './types/operating.js';
export { logFormat } from './host/logging/logging.js';
export * from './types/errors/composing.js';
export * from './types/errors/membership.js';
export * from './types/errors/messages.js';
export { AskFailed, AskTimedOut, NotLocal, RequestRefused, ShardLost, Unreachable } from './types/errors/requests.js';
export { DiskFailed } from './types/disk-failed.js';
export { groupRef } from './messages/group-ref.js';
export type { GroupRefOptions } from './messages/group-ref.js';
export { inspector } from './inspector/inspector.js';
export type { Inspector, InspectorOptions } from './inspector/inspector.js';
export { groups } from './node/plugin.js';
export { spawnMember, spawnReplicated } from './member/spawn.js';
export type * from './types/questions.js';
export type * from './types/options.js';
export { sendTo } from './types/composing.js';
export type { Deadline, ReplicatedContext, ReplicatedFunc, SendTarget, TimerOptions } from './types/composing.js';
export type * from './types/context.js';
export type * from './types/props.js';
export type * from './types/group-events.js';
export type * from './types/views.js';
export type * from './types/domain.js';
export type * from './types/group-ref.js';
export type * from './types/multicasts.js';
export type * from './types/reading.js';
export type * from './types/summary.js';
export type { Found, GroupStatus } from '../lib/events.js';
export type { GroupOrder, LeaveCause, Order } from '../lib/membership/configuration.js';
export type { Traced, TraceRecord } from '../lib/trace/format.js';
export { memory, memoryHub } from '../transport/memory.js';
export { TransportError } from '../transport/errors.js';
export { ExposedError } from '../transport/encryption/exposure.js';
export type { MemoryHub, Packet, Rule, Verdict } from '../transport/memory.js';
export { tcp } from '../transport/tcp/tcp.js';
export type { TcpOptions } from '../transport/tcp/tcp-options.js';
export type { DnsOptions } from '../transport/discovery/dns-records.js';
export type { DomainKey, Keyring } from '../transport/keyring.js';
export type { Transport, TransportFactory, TransportHandlers } from '../transport/transport.js';
export { udpMulticast } from '../transport/udp/udp-multicast.js';
export type { UdpMulticastOptions } from '../transport/udp/multicast-options.js';
