/** The fields of log lines, which say where each line comes from. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import Stream from 'node:stream';
import test from 'ava';
import type * as nact from 'nact';
import { dispatch, spawn, start, type Ref } from 'nact';
import winston from 'winston';
import {
  domain,
  environment,
  groups,
  leaveDomain,
  logFormat,
  memory,
  memoryHub,
  multicast,
  ready,
  spawnReplicated,
  status,
  type GroupRef,
} from '../../../../actors/index.js';
import { inside } from '../../../../actors/groups/host/nact/nact-internals.js';
import { first, viewOf } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';

// declared among nact's exports, and not exported
const { configureLogging, logNothing } = createRequire(import.meta.url)('nact/lib/monitoring/index.js') as typeof nact;

function remembering(format: winston.Logform.Format) {
  const lines: string[] = [];
  const stream = new Stream.Writable({
    write(chunk, _encoding, done) {
      lines.push(String(chunk));
      done();
    },
  });
  return {
    lines,
    logger: winston.createLogger({ level: 'info', format, transports: [new winston.transports.Stream({ stream })] }),
  };
}

/** Lines that the manual lists, with their fields besides level, message, domain and node. */
const kinds: readonly (readonly [string, RegExp, string])[] = [
  ['in the domain', /^in the domain$/, 'founding number size'],
  ['a decree', /^decree$/, 'changes number size'],
  ['a view', /^view$/, 'group members view'],
  ['a direct message that nobody takes', /^a direct message from c is dropped/, 'actor group view'],
  ['suspected', /^suspected: /, 'address peer why'],
  ['a lost quorum', /^not in touch with a quorum/, 'number why'],
  ['dropped', /^1 dispatched so far dropped/, 'actor group view'],
  ['failed', /^multicasts 1 to 1 of 'g' failed/, 'actor group view'],
  ['a new life', /^\S+ starts anew as/, ''],
  ['another state', /^this replica of 'drawn' differs from the others/, 'actor group view'],
  ['a name that is taken', /^\S+ is not let into domain 'd'/, ''],
  ['threw', /^a message to 'g' is left out, and its state kept/, 'actor group id position received stack view'],
];

/** The logged lines, as objects. */
function fieldsOf(lines: readonly string[]): Record<string, unknown>[] {
  return lines.map((text) => JSON.parse(text) as Record<string, unknown>);
}

test('lines name domain and node, those of a member also group and view; actors log there too', async (t) => {
  const { lines, logger } = remembering(winston.format.json());
  const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }));
  t.teardown(() => leaveDomain(system));
  const member = spawnReplicated(system, (n: number, _: string, ctx) => (ctx.log.info('applied'), n + 1), 'sum', {
    initialState: 0,
  });
  const { id: view } = await viewOf(member, 1);
  dispatch(member, 'x');
  const other = spawn(system, (_: undefined, text: string, ctx) => void ctx.log.info(text), 'other');
  dispatch(other, 'hello');
  const line = (message: string) => fieldsOf(lines).find((each) => each['message'] === message);
  await eventually(() => line('applied') !== undefined && line('hello') !== undefined, 'both lines');
  const { self: node } = domain(system);
  const own = { level: 'info', domain: 'd', node };
  const path = (name: string) => String(inside(name === 'sum' ? member : other).path);
  t.deepEqual(line('applied'), { ...own, message: 'applied', actor: path('sum'), group: 'sum', view: Number(view) });
  t.deepEqual(line('hello'), { ...own, message: 'hello', actor: path('other') });
});

test('any value that an actor logs becomes a line with its text', async (t) => {
  const { lines, logger } = remembering(winston.format.json());
  const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }));
  t.teardown(() => leaveDomain(system));
  const speaker = spawn(system, (_state: undefined, message: unknown, ctx) => {
    const log = ctx.log as unknown as Record<string, (message: unknown) => void>;
    log['warn']?.(message);
    log['exception']?.(message);
  });
  for (const message of [new RangeError('too much'), 'a text', 5, null]) dispatch(speaker, message);
  const told = () => lines.map((line) => JSON.parse(line) as Record<string, unknown>).filter(({ actor }) => actor);
  await eventually(() => told().length >= 8, 'all lines');
  t.deepEqual(
    told().map(({ message }) => String(message).split('\n')[0]),
    ['RangeError: too much', 'a text', '5', 'null'].flatMap((text) => [text, text]),
  );
});

/** Throws the message that it receives. */
const thrower = (_state: unknown, why: string): never => {
  throw new Error(why);
};

/** A logger other than winston's, which keeps everything. Its methods take a text and an object with fields. */
class Keeper {
  readonly lines: string[] = [];
  readonly #keep = (level: string, message: string, fields?: object) =>
    void this.lines.push(JSON.stringify({ level, message, ...fields }));
  log(level: string, message: string, fields?: object): void {
    this.#keep(level, message, fields);
  }
  error(message: string, fields?: object): void {
    this.#keep('error', message, fields);
  }
  warn = this.error.bind(this);
  info = this.error.bind(this);
  debug = this.error.bind(this);
}

const { combine, json, splat } = winston.format;

for (const [what, make] of Object.entries({
  'as it is': () => remembering(json()),
  'with splat, as winston 2 had it': () => remembering(combine(splat(), json())),
  'with fields of its own': () => {
    const { lines, logger } = remembering(combine(splat(), json()));
    return { lines, logger: logger.child({ service: '100 %d' }) };
  },
  "that is not winston's": () => {
    const keeper = new Keeper();
    return { lines: keeper.lines, logger: keeper as unknown as winston.Logger };
  },
})) {
  test(`a text with a % is logged unchanged and with all fields by a logger ${what}`, async (t) => {
    const { lines, logger } = make();
    const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }));
    t.teardown(() => leaveDomain(system));
    const texts = ['%d', '100 %', '%s and %s', '%%', '%j %o %O %i %f %c', 'a%20b'];
    const speaker = spawn(system, (_: undefined, text: string, ctx) => void ctx.log.warn(text), 'speaker');
    const actors = texts.map((text) => {
      dispatch(speaker, text);
      const ref = spawn(system, thrower);
      dispatch(ref, text);
      return String(inside(ref).path);
    });
    const of = (path: string) => fieldsOf(lines).filter(({ actor }) => actor === path);
    const said = () => of(String(inside(speaker).path)).map(({ message }) => message);
    await eventually(() => said().length === texts.length, 'what was said');
    t.deepEqual(said(), texts);
    for (const [i, text] of texts.entries()) {
      const [line = {}] = of(actors[i] as string);
      t.is(line['message'], `an actor without an onCrash stops, as it threw: Error: ${text}`);
      t.is(line['received'], '‹hidden›');
      t.regex(String(line['stack']), /thrower .*logging\.test/);
    }
  });
}

const raw = ({ message, stack = '' }: Record<string, unknown>): string => `${String(message)} ${String(stack)}`;

for (const [what, make] of Object.entries({
  "the library's format": () => remembering(logFormat()),
  'a format that prints texts as they are': () => remembering(winston.format.printf(raw)),
  "a logger that is not winston's": () => {
    const lines: string[] = [];
    const keep = (message: string, fields?: object) => lines.push(raw({ message, ...fields }));
    const log = (_: string, message: string, fields?: object) => keep(message, fields);
    return { lines, logger: { log, error: keep, warn: keep, info: keep, debug: keep } as unknown as winston.Logger };
  },
})) {
  test(`quoted text begins no line and steers no terminal, with ${what}`, async (t) => {
    const { lines, logger } = make();
    const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }));
    t.teardown(() => leaveDomain(system));
    const text = 'tea\nforged\rforged\u2028forged\x85forged\x1b[31m\x9b\u202e';
    environment(system).warn('one', text);
    environment(system).error('other', `%d ${text}`);
    dispatch(spawn(system, thrower), text);
    dispatch(
      spawn(system, (_: undefined, said: string, ctx) => void ctx.log.warn(said)),
      text,
    );
    await eventually(() => lines.filter((line) => line.includes('tea')).length >= 4, 'all entries');
    t.notRegex(lines.join('\n'), /^\s*forged|(?!\n)\p{C}/mu);
    t.regex(lines.join('\n'), /tea\n {4}\| forged\\u000dforged.*\n {4}at .*thrower/);
  });
}

test("a system's own logging stays as it is, and the format puts the fields after the message", async (t) => {
  const { lines, logger } = remembering(logFormat());
  const system = start(
    configureLogging(logNothing as never),
    groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }),
  );
  t.teardown(() => leaveDomain(system));
  const other = spawn(system, (_: undefined, text: string, ctx) => void ctx.log.info(text), 'other');
  dispatch(other, 'hello');
  await eventually(
    () => lines.some((line) => /^\S+ info .* domain=d node=a#\d+\s*$/.test(line)),
    () => lines.join(''),
  );
  t.false(lines.some((line) => line.includes('hello')));
});

test.serial('an error in an actor under the default policy is logged with its place, and not printed', async (t) => {
  const { lines, logger } = remembering(winston.format.json());
  const printed: unknown[][] = [];
  const { log } = console;
  console.log = (...args) => void printed.push(args);
  t.teardown(() => (console.log = log));
  const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), logger }));
  t.teardown(() => leaveDomain(system));
  const member = spawnReplicated(system, thrower, 'g');
  const { id: view } = await viewOf(member, 1);
  const actor = spawn(system, thrower, 'top');
  const child = spawn(actor, thrower, 'child');
  const escalating = spawn(system, thrower, 'escalating', {
    onCrash: (_message, _error, ctx) => (ctx as unknown as { escalate: symbol }).escalate,
  });
  const faults = [member, child, actor, escalating].map((ref) => {
    const { name, path } = inside(ref);
    dispatch(ref, name);
    return { name, actor: String(path) };
  });
  const line = (name: string) =>
    fieldsOf(lines).find(({ level, message }) => level === 'error' && String(message).endsWith(`Error: ${name}`));
  await eventually(() => faults.every(({ name }) => line(name) !== undefined), 'a line for each');
  const { self: node } = domain(system);
  for (const { name, actor: path } of faults) {
    const { message, stack, ...rest } = line(name) ?? {};
    t.regex(
      String(message),
      new RegExp(
        `stops, as .* Error: ${name}$|state kept, as its function threw: Error: ${name}$|escalated to the system: Error: ${name}$`,
      ),
      name,
    );
    t.regex(String(stack), /thrower .*logging\.test/);
    const place = name === 'g' ? { group: 'g', view: Number(view), id: `${node}:1`, position: 1 } : {};
    t.deepEqual(rest, { level: 'error', domain: 'd', node, actor: path, received: '‹hidden›', ...place });
  }
  t.deepEqual(printed, []);
});

test('each line has the fields that the manual lists, and a view is always a number and logged once', async (t) => {
  const { lines, logger } = remembering(winston.format.json());
  const cut = new Set<string>();
  const hub = memoryHub(({ from, to }) => ({ kind: cut.has(from) === cut.has(to) ? 'pass' : 'drop' }));
  const detector = { heartbeat: 50, timeout: 400, discovery: 100 };
  const systems = ['a', 'b', 'c'].map((name) =>
    start(groups({ domain: 'd', name, transport: memory(hub), logger, detector })),
  );
  t.teardown(async () => {
    cut.clear();
    await Promise.all(systems.map(leaveDomain));
  });
  const fussy = (_: number, message: string) => (message === 'bad' ? thrower(_, message) : 0);
  const members = systems.map((system) =>
    spawnReplicated(system, fussy, 'g', { initialState: 0, whileWedged: 'refuse' }),
  );
  const [a, , c] = members as [GroupRef<string>, GroupRef<string>, GroupRef<string>];
  const logged = (what: string) =>
    eventually(
      () => fieldsOf(lines).some(({ message }) => kinds.find(([kind]) => kind === what)?.[1].test(String(message))),
      `the line of ${what}`,
    );
  const whole = await viewOf(c, 3);
  const oldest = whole.members.find(({ name }) => name === 'a');
  dispatch(oldest?.ref as Ref<unknown>, 'hello');
  await logged('a direct message that nobody takes');

  for (const system of systems) {
    const drawn = spawnReplicated(system, () => Math.random(), 'drawn', { initialState: 0, digests: 1 });
    if (system === systems[2]) void viewOf(drawn, 3).then(() => dispatch(drawn, 'x'));
  }
  await logged('another state');
  const addressConflict = start(groups({ domain: 'd', name: 'a', transport: memory(hub), logger, detector }));
  await t.throwsAsync(ready(addressConflict));

  const { nodes } = await first(domain(systems[2] as Ref<never>).views, (view) => view.nodes.length === 3);
  cut.add(nodes.find(({ name }) => name === 'c')?.address as string);
  multicast(c, 'lost').stable.catch(() => undefined);
  await first(status(c), (now) => now === 'wedged');
  dispatch(c, 'refused');
  // if it heard the others before they go on without it, nothing would happen
  await viewOf(a, 2);
  cut.clear();
  await logged('a new life');
  dispatch(a, 'bad');
  await logged('threw');

  const guide = readFileSync(new URL('../../../../../docs/reference/log.md', import.meta.url), 'utf8');
  const [, table = ''] = /^\| field \| content \|\n([^]*?)\n\n/m.exec(guide) ?? [];
  const documented = [...table.matchAll(/^\|([^|]*)\|/gm)].flatMap(([, names = '']) =>
    [...names.matchAll(/`(\w+)`/g)].map(([, name]) => name),
  );
  const all = fieldsOf(lines);
  for (const { level, message, ...fields } of all) {
    t.deepEqual(
      Object.keys(fields).filter((name) => !documented.includes(name)),
      [],
      `${String(level)} ${String(message)}`,
    );
    t.true(['undefined', 'number'].includes(typeof fields['view']), String(message));
  }
  for (const [what, pattern, expected] of kinds) {
    const line = all.find(({ message }) => pattern.test(String(message))) ?? {};
    const own = Object.keys(line).filter((name) => !['level', 'message', 'domain', 'node'].includes(name));
    t.is(own.toSorted().join(' '), expected, what);
  }
  const { self } = domain(systems[0] as Ref<never>);
  const ofView = all.filter(
    ({ node, message, view }) => node === self && `${String(message)} ${String(view)} `.startsWith(`view ${whole.id} `),
  );
  t.is(ofView.length, 1);
});
