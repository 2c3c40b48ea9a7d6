/**
 * Keyv's own suite for storage adapters, in a domain of three processes. One of them is killed and replaced meanwhile.
 *
 * The suite takes its runner as an argument: it gets ava's tests with vitest's `expect`. It lists sqlite3 and a coverage
 * tool without importing them, so `overrides` in package.json keeps those out.
 */
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import type { TestFn } from 'ava';
import Keyv from 'keyv';
import { expect } from 'vitest';
import { KeyvStore, type KeyvStoreOptions } from '../../../../actors/web/adapters/keyv.js';
import { startRemote } from '../../../../bench/remote.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';
import type { KeyvPeer } from './keyv-peer.js';

/** Declares the tests for stores with these options. */
export function testKeyv(test: TestFn, ofStore: KeyvStoreOptions): void {
  const options = { domain: freshDomain(), detector: { timeout: 10_000 } };
  const { logger } = rememberingLogger();
  const stores: KeyvStore[] = [];

  function store(): KeyvStore {
    const made = new KeyvStore({ ...options, logger }, ofStore);
    stores.push(made);
    return made;
  }

  const startPeer = () => startRemote<KeyvPeer>('peer', new URL('keyv-peer.js', import.meta.url), [options, ofStore]);
  const peers = [startPeer(), startPeer()];
  const atPeers = () => Promise.all(peers.map((peer) => peer.call('get', 'witness')));

  /** Kills the older peer and starts another. The next test runs while the view changes. */
  async function replacePeer(): Promise<void> {
    await atPeers();
    void peers.shift()?.kill();
    peers.push(startPeer());
  }

  test.before(async () => {
    await atPeers();
    await store().ready();
    await store().set('witness', 'kept');
  });
  test.after.always(async () => {
    await Promise.all(stores.map((each) => each.disconnect()));
    await Promise.all(peers.map((peer) => peer.kill()));
  });

  let tests = 0;
  const runner = {
    beforeEach: (prepare: () => Promise<void>) => test.serial.beforeEach(prepare),
    afterEach: (clean: () => Promise<void>) => test.serial.afterEach(clean),
    it(title: string, run: (context: { readonly expect: typeof expect }) => unknown): void {
      const number = ++tests;
      test.serial(`${number}: ${title}`, async (t) => {
        if (number === 20) await replacePeer();
        expect.setState({ assertionCalls: 0, expectedAssertionsNumber: null });
        await run({ expect });
        const { assertionCalls, expectedAssertionsNumber } = expect.getState();
        t.is(assertionCalls, expectedAssertionsNumber ?? Math.max(1, assertionCalls), 'the number of assertions');
      });
    },
  } as unknown as Parameters<typeof keyvTestSuite>[0];

  keyvTestSuite(runner, Keyv, store);
  keyvIteratorTests(runner, Keyv, store);

  test.serial('the other processes have an entry from before the suite', async (t) => {
    t.true(tests >= 30);
    t.deepEqual(await atPeers(), ['kept', 'kept']);
  });
}
