/** Pages in Chromium bid through nginx at three servers, while the servers and the network fail. */
import test from 'ava';
import type { Page } from 'playwright-core';
import {
  closeBrowser,
  openPage,
  until,
  useWholeBrowser,
  whyNoWholeBrowser,
} from '../../actors/operations/inspector/browser.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { eventually, patience } from '../../harness/waiting.js';
import { startNetwork, startNginx, whyNoNginx } from './network.js';
import { lots, type Notes } from './page.js';
import { Servers } from './servers.js';

const lack = whyNoNginx() ?? whyNoWholeBrowser();
if (lack) console.log(`browsers behind nginx are not tried: ${lack}`);
useWholeBrowser();
test.after.always(closeBrowser);

/** Resolves when each page has had further calls confirmed for each lot, and has shown further prices. */
async function progress(pages: readonly Page[]): Promise<void> {
  const counts = '[notes.confirmed, notes.shown].flatMap(Object.values).map(({ length }) => length)';
  await Promise.all(
    pages.map(async (page) => {
      const before = JSON.stringify(await page.evaluate(counts));
      await until(page, `notes.failures.length > 0 || ${counts}.every((count, i) => count > ${before}[i] + 1)`);
    }),
  );
}

(lack ? test.skip : test)(
  'through kills, a deploy and lost connections, each bid counts once on all screens',
  async (t) => {
    // each wait has its own limit; on a very busy machine they add up
    t.timeout(15 * patience);
    const stage = stageOf(t);
    const servers = new Servers(stage, new URL('main.js', import.meta.url));
    const ports = [await freePort(), await freePort(), await freePort()] as const;
    await servers.start(ports[0], 1);
    await Promise.all(ports.slice(1).map((port) => servers.start(port, 1)));
    const network = await startNetwork(stage, await startNginx(stage, ports));
    const pages: Page[] = [];
    for (const name of ['ann', 'bob', 'cy']) {
      // under a name the browser sends no Sec-Fetch-Site, so the gateway needs the Host that nginx passes on
      const page = await openPage(t, `http://auctions.test:${network.port}/#${name}`);
      // the browser itself reports each request that fails
      pages.push(page.removeAllListeners('console'));
    }
    const everywhere = (expression: string) => Promise.all(pages.map((page) => until(page, expression)));

    /** Drops the answers to calls until each client has repeated some. */
    const loseAnswers = async (): Promise<void> => {
      const before = network.lostAnswers.size;
      network.set('losing answers');
      await eventually(
        () => network.lostAnswers.size >= before + pages.length * lots.length,
        'a lost answer for each bidder',
      );
      await everywhere(
        `notes.repeated.some((key) => ${JSON.stringify([...network.lostAnswers].slice(before))}.includes(key))`,
      );
    };
    const dropNetwork = async (): Promise<void> => {
      network.set('down');
      await everywhere("client.status.get().state === 'reconnecting'");
    };
    const heal = (): Promise<void> => (network.set('up'), progress(pages));
    await progress(pages);

    for (const [index, port] of ports.entries()) {
      // the second kill finds calls that have committed, and whose clients do not know it
      if (index === 1) await loseAnswers();
      t.is(await servers.stop(port, 'SIGKILL'), 'SIGKILL');
      if (index === 2) await dropNetwork();
      await heal();
      await servers.start(port, 1);
      await progress(pages);
    }
    for (const [index, port] of ports.entries()) {
      if (index === 1) await loseAnswers();
      t.is(await servers.stop(port, 'SIGTERM'), 0);
      await heal();
      await servers.start(port, 5);
      await progress(pages);
    }
    await dropNetwork();
    await heal();

    const all = await Promise.all(pages.map((page) => page.evaluate<Notes>('finish()')));
    t.deepEqual(
      all.flatMap(({ failures }) => failures),
      [],
    );
    const priceIn = (bid: string): number => Number(bid.split(' ').at(-1));
    const screen: string[] = [];
    for (const lot of lots) {
      const ledger = await (pages[0] as Page).evaluate<string[]>(`client.ledgers.of('${lot}').read()`);
      const confirmed = all.flatMap((notes) => notes.confirmed[lot] ?? []).sort((a, b) => priceIn(a) - priceIn(b));
      t.deepEqual(ledger, confirmed, `the ${lot} has each confirmed bid once, and no other`);
      t.deepEqual(
        [ledger[0], ledger.at(-1)].map((bid) => bid?.split(' ')[2]),
        ['+1', '+5'],
        'the method has changed',
      );
      const states = ['0: undefined', ...ledger.map((bid) => `${priceIn(bid)}: ${bid}`)];
      screen.push(states.at(-1) ?? '');
      for (const { shown } of all) {
        const seen = new Set(shown[lot]);
        t.deepEqual(
          shown[lot],
          states.filter((state) => seen.has(state)),
          'a screen shows only real states, in their order',
        );
      }
    }
    await everywhere(
      `[...document.querySelectorAll('p')].map((line) => line.textContent).join() === ${JSON.stringify(screen.join())}`,
    );
    const repeated = new Set(all.flatMap((notes) => notes.repeated));
    const afterCommit = [...repeated].filter((key) => network.lostAnswers.has(key));
    t.true(afterCommit.length > 0);
    const calls = all.flatMap(({ confirmed }) => Object.values(confirmed).flat());
    t.log(`${calls.length} calls, ${repeated.size} repeated, ${afterCommit.length} of them after a lost answer`);
  },
);
