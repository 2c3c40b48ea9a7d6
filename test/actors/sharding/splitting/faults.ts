/** Faults that a hand-over must outlast at any of its steps, without an operator. */
import test from 'ava';
import type { ObjectProps } from '../../../../actors/objects/index.js';
import { placementOf } from '../kit.js';
import { Stage } from './stage.js';
import type { Step } from './steps.js';

interface Fault {
  readonly nodes: string;
  readonly props?: ObjectProps;
  strike(stage: Stage, ended: Promise<unknown>): Promise<unknown>;
}

async function restartAll(stage: Stage): Promise<void> {
  const { domain } = stage;
  const { nodes } = domain;
  domain.losePower();
  for (const { name } of nodes) domain.start(name);
  await stage.rest();
  // a split that no disk had is lost with the process that has asked for it
  if (placementOf(stage.counters)?.groups.length === 1) await domain.until(stage.counters.split(0));
}

function crashFounder({ domain, founder }: Stage, ended: Promise<unknown>): Promise<unknown> {
  domain.crash(founder);
  return domain.until(ended);
}

/** By what happens. */
export const faults = {
  'the founder dies for good': { nodes: 'abcz', strike: crashFounder },
  'one of two holders dies, and other hosts are free': { nodes: 'abcdz', props: { replicas: 2 }, strike: crashFounder },
  'the founder is cut off': {
    nodes: 'abcz',
    async strike(stage, ended) {
      stage.domain.partition([stage.founder]);
      await stage.count(0, 1);
      await stage.domain.until(ended);
      stage.domain.heal();
    },
  },
  'the only holder leaves': {
    nodes: 'abz',
    props: { replicas: 1 },
    strike: ({ domain, founder }, ended) => domain.leave(founder).then(() => domain.until(ended)),
  },
  'the only holder stalls': {
    nodes: 'abz',
    props: { replicas: 1 },
    async strike(stage) {
      const { domain, founder } = stage;
      domain.pause(founder);
      await domain.until(() => stage.holdersOf(0).length === 0);
      domain.resume(founder);
      await stage.rest();
    },
  },
  'all holders lose power': {
    nodes: 'abxyz',
    props: { durable: true },
    strike({ domain }, ended) {
      domain.losePower('a', 'b');
      for (const node of 'ab') domain.start(node);
      return domain.until(ended);
    },
  },
  'all nodes lose power': { nodes: 'abc', props: { durable: true }, strike: restartAll },
  'a single node loses power': { nodes: 'a', props: { durable: true }, strike: restartAll },
} satisfies Record<string, Fault>;

/** Declares the tests of one fault at one step. */
export function testFault(what: keyof typeof faults, step: Step, seed: number): void {
  const fault: Fault = faults[what];
  for (const durable of fault.props?.durable ? [true] : [false, true]) {
    test.serial(`${what} when ${step}, ${durable ? 'on disk' : 'in memory'}, seed ${seed}`, async (t) => {
      const stage = await Stage.open(t, fault.nodes, { ...fault.props, durable }, seed);
      const { ended } = await stage.splitUntil(step);
      await fault.strike(stage, ended);
      await stage.expectSplit();
    });
  }
}
