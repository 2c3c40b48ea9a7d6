/** The NATS transport in the suite of all transports, and the tests of its access, streams and windows. */
import test from 'ava';
import { nats } from '../../../actors/nats.js';
import { openStage } from '../../harness/stage.js';
import { compliance } from '../compliance.js';
import { introduced, ringOf, under } from '../keyed.js';
import './access.js';
import './streams.js';
import './window.js';
import { startNats } from './server.js';

const stage = openStage('nats');
let servers = '';
test.before(async () => {
  // all tests share this process, which may read late on a busy machine; by default a server drops it after 10 s
  servers = (await startNats(stage, 'write_deadline: "120s"')).address;
});
test.after.always(() => stage.clear(false));

compliance({ name: 'nats', network: () => nats({ servers }) });
compliance({ name: 'nats under a key', network: () => introduced(under(ringOf('a'), nats({ servers }))) });
