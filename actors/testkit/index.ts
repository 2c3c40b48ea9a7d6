/**
 * nact-groups/testkit: tests for replicated actors in a simulated domain with a virtual clock. It works with any test
 * runner.
 *
 * @module nact-groups/testkit
 */

export type { DeployOptions } from './deploy.js';
export { expectDeterministic } from './determinism.js';
export type { DeterminismCheck } from './determinism.js';
export type { TestDisk } from './disk.js';
export { testDomain } from './domain.js';
export type { TestDomain, TestDomainOptions } from './domain.js';
export { GuaranteeViolated, MembersStopped, Misused, NotDeterministic, NotInTime, ReplicasDiffer } from './errors.js';
export type { TestNode } from './node.js';
export { testObject } from './object.js';
export type * from './object-types.js';
export { forEachSeed } from './seeds.js';
export type { NetworkConditions } from './simulation.js';
export type { Report } from '../operations/checker/check.js';
export type { Property, Violation } from '../operations/checker/finding.js';
export type { Contamination } from '../operations/checker/properties/total.js';
