/** Silence does not tell a slow server from a frozen one. A client must do well with both. */
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { connect } from '../../../../actors/web/client/index.js';
import { Failures } from '../../../../actors/web/gateway/failures.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { environment } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { listening, startSite } from './site.js';

type Stage = 'middleware' | 'authenticate' | 'allow';
type Try = { readonly request: IncomingMessage; readonly number: number; readonly server: number };

const never = new Promise(() => undefined);

const till = defineObject({
  state: () => 0,
  methods: {
    add: (ctx) => ({ sum: ++ctx.state, number: (ctx.user as { number?: number } | undefined)?.number }),
  },
});

/** Two gateways. The tries of each path are numbered from 0, and answers have that number. */
async function startTills(t: ExecutionContext, isBalanced = false) {
  const [{ system }] = await startSite(t);
  const tills = spawnObjects(system, till, 'tills', { shards: 1 });
  const tries: Try[] = [];
  const hooks: Partial<Record<Stage, (each: Try) => unknown>> = {};
  const tryOf = (user: object): Try => tries[(user as { index: number }).index]!;
  const apis = [0, 1].map(() =>
    gateway(system, {
      async authenticate(request: IncomingMessage) {
        const index = tries.findIndex((each) => each.request === request);
        await hooks.authenticate?.(tries[index]!);
        return { id: 'ann', index, number: tries[index]!.number };
      },
      expose: {
        tills: expose(tills, {
          allow: async (user) => (await hooks.allow?.(tryOf(user))) !== false,
          watch: (sum, user) => ({ sum, number: tryOf(user).number }),
          methods: { add: { input: [] } },
        }),
      },
    }),
  );
  const listen = (choose: () => number): Promise<string> => {
    const serve = async (...[request, response]: Parameters<RequestListener>): Promise<void> => {
      const number = tries.filter((each) => pathOf(each.request) === pathOf(request)).length;
      const each = { request, number, server: choose() };
      tries.push(each);
      await hooks.middleware?.(each);
      apis[each.server]!(request, response);
    };
    return listening(
      t,
      createServer((request, response) => void serve(request, response)),
    );
  };
  const origins = await Promise.all((isBalanced ? [() => tries.length % 2] : [() => 0, () => 1]).map(listen));
  const urls = origins.map((origin) => `${origin}/api`);
  // so no test passes by the patience of twelve seconds
  const client = connect<(typeof apis)[0]>(urls, { headers: { authorization: 'ann' }, timeout: 11_000 });
  t.teardown(client.close);
  await client.tills.of('warm').read();
  const remote = client.tills.of('k');
  const numbers = async (): Promise<unknown[]> => {
    const watched = new Promise<{ number: number }>((resolve) => remote.watch(resolve));
    return (await Promise.all([remote.add(), remote.read(), watched])).map(({ number }) => number);
  };
  return { tills, tries, hooks, remote, numbers };
}

function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('&')[0]!;
}

for (const [where, isBalanced] of [
  ['behind a round robin', true],
  ['at several URLs', false],
] as const) {
  for (const stage of ['middleware', 'authenticate', 'allow'] as const)
    test(`with a slow ${stage} ${where}, the first tries are answered`, async (t) => {
      const { hooks, numbers, tills } = await startTills(t, isBalanced);
      hooks[stage] = ({ number }) => sleep(number === 0 ? 4000 : 6000);
      t.deepEqual(await numbers(), [0, 0, 0]);
      t.is((await tills.of('k').add()).sum, 2);
    });

  test(`a server that falls silent is left ${where}`, async (t) => {
    const { hooks, remote, tries } = await startTills(t, isBalanced);
    const { length } = tries;
    hooks.middleware = ({ server }) => server === tries[length]?.server && never;
    // the later calls begin under suspicion
    for (const sum of [1, 2, 3]) t.is((await remote.add()).sum, sum);
  });
}

secondTier('a gateway says that a process has failed, and not that one has left', async (t) => {
  const domain = await testDomain({ nodes: 4, spawn: (system) => spawnObjects(system, till, 'tills', { shards: 1 }) });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  const failures = new Failures(environment(system), [actors]);
  await domain.leave('d');
  await domain.advance(1000);
  t.false(failures.areRecent);
  domain.crash('c');
  await domain.until(() => failures.areRecent);
  await domain.advance(61_000);
  t.false(failures.areRecent);
});
