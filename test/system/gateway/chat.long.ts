/** Twenty tabs through each fault of a server, with the detector's default timeout. */
import test from 'ava';
import { whyNoWholeBrowser } from '../../actors/operations/inspector/browser.js';
import { Chat } from './chat/chat.js';
import { loseServers } from './chat/faults.js';
import { whyNoNginx } from './network.js';

const lack = whyNoNginx() ?? whyNoWholeBrowser();
if (lack) console.log(`tabs behind nginx are not tried: ${lack}`);
const inBrowser = lack ? test.serial.skip : test.serial;

inBrowser('twenty tabs go on when the gateways of carriers and riders die and freeze', async (t) => {
  const chat = await Chat.start(t, { timeout: 1000 });
  await chat.join(20);
  await loseServers(t, chat, [
    ['carry', 'SIGKILL'],
    ['ride', 'SIGSTOP'],
    ['ride', 'SIGKILL'],
    ['carry', 'SIGSTOP'],
  ]);
});
