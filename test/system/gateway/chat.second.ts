/** Tabs of one browser chat through nginx at three servers, while tabs and servers fail. */
import test from 'ava';
import { whyNoWholeBrowser } from '../../actors/operations/inspector/browser.js';
import { compiled, lastRelease, whyMissing } from '../processes/release.js';
import { Chat } from './chat/chat.js';
import { loseServers, loseTabs } from './chat/faults.js';
import { inAll } from './chromium.js';
import { whyNoNginx } from './network.js';

const lack = whyNoNginx() ?? whyNoWholeBrowser();
if (lack) console.log(`tabs behind nginx are not tried: ${lack}`);
const inBrowser = lack ? test.serial.skip : test.serial;

inBrowser('twenty users get only their own, while their tabs leave, freeze, close and crash', async (t) => {
  const chat = await Chat.start(t);
  await chat.join(20);
  await chat.talk();
  await chat.arePresent();
  for (const { heard } of await chat.check()) t.is(heard.filter(({ event }) => event?.secretOf).length, 1);
  const restored = (await loseTabs(t, chat, 'ride')) + (await loseTabs(t, chat, 'carry'));
  t.log(`${restored} pages came back from the cache`);
  t.true(restored > 0);
  // a streamed answer that never ends, in each tab
  for (const tab of chat.tabs.keys()) await tab.evaluate('void hum()');
  await inAll([...chat.tabs.keys()], 'isHumming');
  await chat.talk();
  await chat.check();
});

inBrowser('tabs and an EventSource go on through a kill, a frozen server and a deploy', async (t) => {
  const chat = await Chat.start(t, { timeout: 4000 });
  await chat.join(6);
  await loseServers(t, chat, [
    ['ride', 'SIGKILL'],
    ['carry', 'SIGSTOP'],
  ]);
});

const missing = whyMissing(lastRelease);
if (missing) console.log(`the released client is not tried: ${missing}`);

(missing ? test.serial.skip : inBrowser)(
  'pages with the released client and with this one go on through a deploy',
  async (t) => {
    const chat = await Chat.start(t, { released: compiled(lastRelease) });
    await chat.join(5);
    await chat.addGuest('source');
    const old = await chat.addGuest('?user=old&released');
    await chat.talk();
    await chat.deploy();
    t.true((await chat.thatDo('ride')).length >= 3);
    t.is(await old.evaluate('say()'), 21);
    await chat.check();
  },
);
