/** The checks of both session stores, for express-session with shards. Each process lacks some sessions. */
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { expressSite, testSessions } from './sites.js';

const spread = { shards: 4, replicas: 1 };
testSessions('Express', (t, node, options) => expressSite(t, new SessionStore(node, options)), true, spread);
