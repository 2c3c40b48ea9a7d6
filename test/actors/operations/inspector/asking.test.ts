/** Who gets users' data from the inspector's server, and who may change it. */
import test from 'ava';
import { inspector, InvalidOption, serveOperators, local } from '../../../../actors/index.js';
import { chooseToken } from '../../../../actors/operations/inspector/asking.js';
import { indented, labelOf } from '../../../../actors/operations/inspector/page/spelling.js';
import { runWatch } from '../../../../actors/operations/cli/watch.js';
import { startEventProcess } from '../../../harness/event-process.js';
import { cli, stageOf } from '../../../harness/stage.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { post, shop } from './shop.js';

const [carts, mails] = ['tools.map.carts', 'tools.jobs.mails'];
const get = { group: carts, action: 'map.get', args: { key: 'ada' } };
const set = { group: carts, action: 'map.set', args: { key: 'ada', json: '"coffee"', ttl: null } };
const changes = [
  set,
  { group: carts, action: 'map.delete', args: { key: 'ada' } },
  ...['retry', 'remove', 'cancel', 'pause', 'resume'].map((step) => ({
    ...{ group: mails, action: `jobs.${step}` },
    args: { ids: ['m'] },
  })),
  { group: 'tools.locks', action: 'locks.release', args: { title: "lock 'till'" } },
];
const by = (token: string) => ({ 'x-inspector-token': token });

test('without the token nobody gets data or changes it, and neither page, events nor log show the token', async (t) => {
  const { url, token, fail, lines, logged } = await shop(t, { allowChanges: true, names: ['look.example'] });
  await fail('secret-job');
  for (const headers of [
    {},
    by(''),
    by(token.slice(1)),
    by(`${token}x`),
    { host: 'look.example' },
    { cookie: token },
  ]) {
    for (const body of [get, { action: 'tools' }, ...changes]) {
      const { status, text } = await post(url, body, headers);
      t.is(status, 401);
      t.regex(text, /need the inspector's token.*privateUrl/);
    }
  }
  t.deepEqual(logged(), []);
  const events = (await fetch(`${url}events`)).body as ReadableStream<Uint8Array<ArrayBuffer>>;
  let seen = await (await fetch(url)).text();
  for await (const text of events.pipeThrough(new TextDecoderStream())) {
    if (/event: snapshot\n.*\n\n/.test((seen += text))) break;
  }
  t.regex(seen, /tools\.jobs\.mails/);
  t.notRegex(seen, /secret|no mail/);
  t.false([url, seen, ...lines].join().includes(token));
  t.regex((await post(url, get, by(token))).text, /secret tea/);
});

test('without allowChanges the server refuses each change, and says how to allow it', async (t) => {
  const { url, token, logged } = await shop(t);
  for (const change of changes) {
    const { status, text } = await post(url, change, by(token));
    t.is(status, 403, change.action);
    t.regex(text, /only reads.*allowChanges: true/);
  }
  t.deepEqual(logged(), []);
});

test('a change passes authorize and is logged; other actions of the nodes are out of reach', async (t) => {
  const authorize = ({ operation }: { operation?: { action: string } }) =>
    operation?.action !== 'map.delete' || 'nobody deletes';
  const { url, token, system, carts: map, logged } = await shop(t, { allowChanges: true }, { authorize });
  serveOperators(system, carts, { own: { run: () => t.fail('it ran') } });
  for (const action of ['own', 'map.clear', 'map.export', 'group.delete', 'constructor', '__proto__'])
    t.regex((await post(url, { group: carts, action }, by(token))).text, /has no action/);
  t.regex((await post(url, changes[1], by(token))).text, /authorize refuses map\.delete: nobody deletes/);
  t.is((await post(url, set, by(token))).status, 200);
  t.is(map.get('ada'), 'coffee');
  t.regex(logged().join('\n'), /^warn operator ada#\d+ sets the key ‹hidden› of .*carts'\ndebug [^\n]*‹'ada'›[^\n]*$/);
});

test('the token does not help another origin, another host name or another method', async (t) => {
  const { url, token, logged } = await shop(t, { allowChanges: true });
  const { origin } = new URL(url);
  const refused = [
    ...['http://127.0.0.1:1', 'http://other.example', 'null'].map((other) => ({ origin: other })),
    ...['same-site', 'cross-site', 'none'].map((site) => ({ origin, 'sec-fetch-site': site })),
  ];
  for (const headers of refused) t.is((await post(url, set, { ...by(token), ...headers })).status, 403);
  const rebound = { host: 'other.example', origin: 'http://other.example', 'sec-fetch-site': 'same-origin' };
  t.is((await post(url, set, { ...by(token), ...rebound })).status, 421);
  for (const method of ['GET', 'OPTIONS', 'PUT']) t.is((await post(url, set, by(token), method)).status, 405);
  t.deepEqual(logged(), []);
  t.is((await post(url, set, { ...by(token), origin })).status, 200);
  const proxied = { origin: 'https://look.example', 'sec-fetch-site': 'same-origin' };
  t.is((await post(url, set, { ...by(token), ...proxied })).status, 200);
});

test('a bad request gets its cause in words, and changes nothing', async (t) => {
  const { url, token, carts: map } = await shop(t, { allowChanges: true });
  const setting = (args: object) => ({ ...set, args: { ...set.args, ...args } });
  const cases: [unknown, RegExp][] = [
    ...['', '{', 'null', '{"action":5}'].map((body): [string, RegExp] => [body, /must be JSON/]),
    ['x'.repeat(2 ** 24 + 1), /at most 16 MiB/],
    [setting({ json: 'tea' }), /not JSON/],
    [setting({ json: '12345678901234567891' }), /would become/],
    [setting({ ttl: -1 }), /ttl/],
    [setting({ key: 5 }), /a key/],
    [{ ...set, group: 'tools.map.none' }, /no node has a member/],
    [{ ...set, node: 'bob#1' }, /does not look from bob#1/],
  ];
  for (const [body, words] of cases) {
    const { status, text } = await post(url, body, by(token));
    t.true(status >= 400 && status < 500);
    t.regex(text, words);
  }
  t.is(map.get('ada'), 'secret tea');
});

test('the token is given, or from the environment, or random; a weak one is refused without being shown', async (t) => {
  const own = 'a+b/c=d&e#f%g-0123456789';
  const { url, token } = await shop(t, { token: own });
  t.is(token, own);
  t.is((await post(url, get, by(own))).status, 200);
  t.is(chooseToken(undefined, { NACT_GROUPS_INSPECTOR_TOKEN: own }), own);
  t.not(chooseToken(undefined, { NACT_GROUPS_INSPECTOR_TOKEN: '' }), chooseToken(undefined, {}));
  t.throws(() => chooseToken(undefined, { NACT_GROUPS_INSPECTOR_TOKEN: 'x' }), { message: /^NACT_GROUPS_INSP.*16/ });
  for (const weak of ['', 'hunter2', `${own} `]) {
    const { message } = t.throws(() => inspector({ token: weak }), { instanceOf: InvalidOption, message: /^token/ });
    t.notRegex(message, /hunter|0123/);
  }
  t.throws(() => inspector({ allowChanges: 'false' as never }), { message: /true or false, not 'false'/ });
});

secondTier('watch changes data only with --allow-changes, under its own name and metadata', async (t) => {
  const authorize = ({ operation, node }: { operation?: unknown; node: { metadata: Record<string, string> } }) =>
    !operation || node.metadata['role'] === 'operator';
  const { domain, carts: map, logged } = await shop(t, {}, { transport: local(), authorize });
  const stage = stageOf(t);
  const setThrough = async (...flags: string[]) => {
    const args = [cli, 'watch', '--domain', domain, '--web', '--json', '--name', 'eve', ...flags];
    const watch = startEventProcess(stage, `watch-${flags.length}`, process.execPath, args);
    const url = String((await watch.event(({ event }) => event === 'listening', 'its address'))['url']);
    const token = () => watch.log.join('\n').split(`${url}#token=`)[1]?.split('\n')[0];
    await eventually(() => token() !== undefined, 'the token');
    t.is((await post(url, get, {})).status, 401);
    return (await post(url, set, by(token() ?? ''))).text;
  };
  const role = ['--metadata', '{"role":"operator"}'];
  const [reader, stranger] = await Promise.all([setThrough(...role), setThrough('--allow-changes')]);
  t.regex(reader, /only reads.*--allow-changes/);
  t.regex(stranger, /authorize refuses map\.set/);
  t.is(map.get('ada'), 'secret tea');
  t.is(await setThrough('--allow-changes', ...role), 'null');
  t.is(map.get('ada'), 'coffee');
  t.regex(logged().join(), /operator eve#\d+ sets the key/);
  await t.throwsAsync(runWatch([], { domain, allowChanges: true } as never), { message: /with --web/ });
});

test('indenting changes no value, and keys that look alike get different labels', (t) => {
  const json = JSON.stringify({ 'a":{': ['x\\', '",[', {}, [], -1.5e30], b: { c: null } });
  t.deepEqual(JSON.parse(indented(json)), JSON.parse(json));
  t.is(indented('{"a":[1,"b,\\'), '{\n  "a": [\n    1,\n    "b,\\');
  const keys = ['a b', 'a  b', 'a\nb', 'a\u00a0b', 'ab', 'a\u200bb', 'ab ', '"ab "', '', '\u202eba'];
  const labels = keys.map((key) => labelOf(key));
  t.is(new Set(labels).size, keys.length);
  for (const label of labels) t.regex(label, /^[!-~]([ -~]*[!-~])?$/);
  t.is(labels[0], 'a b');
});
