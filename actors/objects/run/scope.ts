/** Tells any code, by its async context, which run and which step it belongs to. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Run } from './run.js';

/** The action of a step, while it runs. */
export interface Step {
  readonly name: string;
  phase: 'open' | 'returned' | 'thrown';
  /** Its own copy of the state. */
  readonly state: () => unknown;
  /** Notes that it depends on the object's collections. */
  readonly readsRows: () => void;
  /** Set if it has tried to change an object. */
  refusal?: Error;
}

/** The steps that one branch of a method has begun, the last first. */
export interface Trail {
  readonly earlier: Trail | undefined;
  /** `Run.resumes` when the step began. */
  readonly resumes: number;
}

/** The run, and the step, that some code belongs to. */
export interface Scope {
  readonly run: Run;
  readonly step?: Step;
  readonly trail?: Trail;
  /** `Run.resumes` at the last `yield` before this code. */
  readonly resumes?: number;
}

/** The scope of the running code. */
export const scopes = new AsyncLocalStorage<Scope | undefined>();
