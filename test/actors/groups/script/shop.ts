/** Servers and scripts that run one module, in the test kit. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { GroupsOptions } from '../../../../actors/index.js';
import { testDomain, type TestDomain, type TestNode } from '../../../../actors/testkit/index.js';

/** The two deployments in which no server waits for a script. */
export const setups = {
  'with voters': { voters: 3, directory: 'data' },
  'on one machine': { quorum: 'verified-deaths', directory: 'data' },
} as const satisfies Record<string, Partial<GroupsOptions>>;

/** A domain, and what starts a script in it. */
export interface Shop<Actors> {
  readonly domain: TestDomain<Actors>;
  /** Starts a script with all options of the servers. */
  readonly script: (handle?: string) => TestNode<Actors>;
  /** The lines at `warn` and above. */
  readonly warnings: () => string[];
}

/** Starts the servers. */
export async function shop<Actors>(
  t: ExecutionContext,
  options: Partial<GroupsOptions>,
  spawn: (system: Ref<never>, name: string) => Actors,
  nodes = ['a', 'b', 'c'],
): Promise<Shop<Actors>> {
  const groups = { ...options, script: false };
  const machine = options.quorum === 'verified-deaths' ? () => 'one' : undefined;
  const domain = await testDomain({ nodes, groups, spawn, machine });
  t.teardown(() => domain.stop());
  return {
    domain,
    script(handle = 'x') {
      groups.script = true;
      const node = domain.start(handle);
      groups.script = false;
      return node;
    },
    warnings: () => domain.log.filter((line) => /^\S+ \S+ (warn|error) /.test(line)),
  };
}
