/**
 * nact-groups/toolkit: a shared map, locks, leaders, jobs, topics and rate limits for several processes, without a
 * server.
 *
 * @module nact-groups/toolkit
 */
export { JobFailed, ToolFull, WaitTimedOut } from './base/errors.js';
export type { Tool, ToolOptions, ToolStatus, WaitOptions } from './base/types.js';
export { jobs } from './jobs/queue.js';
export type * from './jobs/types.js';
export { rateLimit } from './limits/rate-limit.js';
export type { Allowance, RateLimit, RateLimitOptions, TakeOptions } from './limits/rate-limit.js';
export { leader, whileLeader } from './locks/leader.js';
export type { Candidacy, Lead, Leader, LeaderOptions } from './locks/leader.js';
export { lock } from './locks/lock.js';
export type { AcquireOptions, Hold, Lock, LockOptions } from './locks/lock.js';
export { sharedMap } from './map/shared-map.js';
export type * from './map/types.js';
export { topic } from './topics/topic.js';
export type { SubscribeOptions, Topic, TopicOptions } from './topics/topic.js';
