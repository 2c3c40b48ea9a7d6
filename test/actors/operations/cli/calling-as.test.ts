/** `actor ask --user`, and users' text in the output of commands. */
import test, { type ExecutionContext } from 'ava';
import { printable } from '../../../../actors/operations/cli/terminal.js';
import * as present from '../../../../actors/index.js';
import * as objects from '../../../../actors/objects/index.js';
import { jsonOf } from '../../../../actors/groups/admin/json.js';
import { start } from 'nact';
import { runCli } from '../../../harness/commands.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { freshDomain } from '../../../harness/waiting.js';
import { lists } from '../../sharding/kit.js';

type Library = typeof present & typeof objects;

const marks = '\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069';

/** A node with desks. Its `authorize` grants only the actions of a plain `actor ask`, and not to the operator `reader`. */
async function office(t: ExecutionContext, library: Library = { ...present, ...objects }) {
  t.timeout(120_000);
  const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
  const authorize: present.GroupsOptions['authorize'] = ({ operation, node }) =>
    !operation || !operation.changes || (operation.action === 'actor.send' && node.name !== 'reader');
  const system = start({ name: domain }, library.groups({ domain, logger, authorize, ...patient }));
  t.teardown(() => library.leaveDomain(system));
  const desk = library.defineObject({
    state: () => ({ calls: 0, note: '' }),
    methods: {
      who: (ctx) => ((ctx.state.calls += 1), ctx.user ?? 'nobody'),
      note: (ctx, note: string) => void (ctx.state.note = note),
      calls: ({ state }) => state.calls,
      fail({ state }) {
        throw new Error(state.note);
      },
    },
  });
  const desks = library.spawnObjects(system, desk, 'desks', { shards: 1 });
  await desks.ready();
  const said = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runCli('actor', ...line.split(' '), '--domain', domain);
    return `${code} ${stdout}${stderr}`;
  };
  return { system, desks, lines, said };
}

test.serial('actor ask calls as a user, with the permission of a plain ask, and the node logs who', async (t) => {
  const { said, lines } = await office(t);
  t.is(await said('ask desks a ["who"] --user ann'), '0 {"id":"ann"}\n');
  t.regex(lines.join('\n'), /operator .* sends a message to 'a' of 'desks' as the user 'ann'/);
  t.regex(await said('ask desks a ["who"] --user ann --name reader'), /^1 .*refuses actor.send/);
});

secondTier.serial('a user may have more fields, and a wrong one calls nothing', async (t) => {
  const { said, desks, system } = await office(t);
  t.is(await said('ask desks a ["who"] --user {"id":"7","roles":["admin"]}'), '0 {"id":"7","roles":["admin"]}\n');
  t.is(await said('ask desks a ["who"] --user 7'), '0 {"id":"7"}\n');
  for (const user of ['', '{"id":7}', '{"id":', '["ann"]'])
    t.regex(await said(`ask desks a ["who"] --user ${user}`), /^2 .*--user.*is invalid.*\{"id":"ann"/);
  t.is(await desks.of('a').calls(), 2);
  await lists(system, { shards: 1 }).ready();
  t.regex(await said('ask lists a 1 --user ann'), /^1 .*'lists' are no objects.*leave --user out/);
});

test('text for a terminal spells each direction mark out, and JSON keeps its value', (t) => {
  t.is(printable('a\u202eb'), 'a\\u202eb');
  t.regex(printable(marks) + jsonOf({ [marks]: marks }), /^[ -~]+$/);
  t.deepEqual(JSON.parse(jsonOf({ [marks]: `\\${marks}` })), { [marks]: `\\${marks}` });
  t.is(printable('שלום 👩‍👧'), 'שלום 👩‍👧');
});

secondTier.serial('commands spell direction marks out in keys, states and errors', async (t) => {
  const { said, desks } = await office(t);
  await desks.of('a\u202eb').note('c\u200fd');
  t.is(await said('keys desks'), '0 a\\u202eb\n');
  t.is(await said('get desks "a\\u202eb"'), '0 {"calls":0,"note":"c\\u200fd"}\n');
  t.is(await said('ask desks a\u202eb ["fail"]'), '1 error: c\\u200fd\n');
});
