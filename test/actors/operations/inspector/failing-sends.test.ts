/** The sends of objects that keep failing, in the inspector's overview. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { memory, memoryHub } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { vantageOf } from '../../../../actors/operations/inspector/vantage.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';

test.after.always(closeBrowser);

/** A node with an object whose send fails until `mend` is called. */
async function failingSend(t: ExecutionContext) {
  const hub = memoryHub();
  const node = system(t, hub, 'a');
  let isBroken = true;
  const order = defineObject({
    state: () => 0,
    methods: {
      place(ctx): void {
        ctx.send(this).mail();
      },
      mail(): void {
        if (isBroken) throw new TypeError('no address');
      },
    },
  });
  const orders = spawnObjects(node, order, 'orders', { shards: 2, label: (key) => `<b>${key.slice(0, 2)}…` });
  await orders.of('secret').place();
  return { hub, node, mend: () => void (isBroken = false) };
}

test('an observer outside the domain sees a send that keeps failing, until it succeeds', async (t) => {
  const { hub, mend } = await failingSend(t);
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  const nothing = (): void => undefined;
  const monitor = new Monitor(vantage, nothing, nothing);
  const sends = () => snapshotOf(monitor, [], null).groups.find(({ name }) => name === 'orders')?.sends ?? [];
  await eventually(() => sends().some(({ why }) => why !== undefined), 'the failing send');
  const { target, why = '' } = sends().find((each) => each.why !== undefined) ?? {};
  t.is(target, "orders.of('<b>se…').mail");
  t.regex(why, /^has failed \d+ times, and runs again$/);
  mend();
  await eventually(() => sends().length === 0, 'its success');
});

const noBrowser = whyNoBrowser();
if (noBrowser !== null) console.log(`the test of failing sends on the page is left out: ${noBrowser}`);

(noBrowser === null ? secondTier : test.skip)('the page shows such a send as text', async (t) => {
  const { node, mend } = await failingSend(t);
  const look = openInspector({});
  t.teardown(look.close);
  look.show(vantageOf(hostOf(node)));
  const page = await openPage(t, await look.privateUrl, { width: 360 });
  await until(page, '/has failed/.test(document.querySelector("#sends").textContent)');
  t.regex(await page.innerText('#sends'), /orders\s+orders.of\('<b>se…'\).mail\s[^]*runs again/);
  t.notRegex(await page.innerText('body'), /no address/);
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  mend();
  await until(page, 'document.querySelector("#sends").textContent === "All sends are confirmed."');
});
