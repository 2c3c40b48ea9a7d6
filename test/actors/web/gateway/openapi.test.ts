/** openapi-typescript and openapi-fetch make a working client from the document. */
import { execFile } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import test, { type ExecutionContext } from 'ava';
import createClient from 'openapi-fetch';
import * as v from 'valibot';
import { z } from 'zod';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { memoryHub } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { stageOf } from '../../../harness/stage.js';
import { toolFile } from '../../../harness/tools.js';
import { system as systemAt } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { listening } from './site.js';

/** A method's schemas, arguments that it takes, and arguments that must not compile. */
interface Case {
  readonly input: StandardSchemaV1[];
  readonly right: unknown[][];
  readonly wrong: unknown[][];
}

/** A method with one argument. */
function taking(schema: StandardSchemaV1, right: unknown, ...wrong: unknown[]): Case {
  return { input: [schema], right: [[right]], wrong: wrong.map((each) => [each]) };
}

/** A schema of some other library. */
function describedAs(json: object): StandardSchemaV1 {
  const standard = { ...z.unknown()['~standard'], vendor: 'other', jsonSchema: { input: () => json } };
  return { '~standard': standard };
}

const address = z.object({ street: z.string(), floor: z.number().default(0) }).meta({ id: 'Address' });
const comment: z.ZodType = z.object({ text: z.string(), replies: z.array(z.lazy(() => comment)) });
const nested: z.ZodType = z.union([z.number(), z.array(z.lazy(() => nested))]);
const team: z.ZodType = z.object({ members: z.array(z.lazy(() => person)) }).meta({ id: 'Team' });
const person: z.ZodType = z.object({ age: z.number(), team: team.optional() }).meta({ id: 'Person' });
const boxOf = (content: z.ZodType) => z.object({ content: content.meta({ id: 'Content' }) }).meta({ id: 'Box' });
const link = z.object({ $ref: z.string(), $defs: address.optional() });
const number = { type: 'number' };
const oddNames = ['a b', 'a/b', 'a?b#c', '{a}', '100%', 'größe', 'a~1"*/', '$a'];

const cases: Record<string, Case> = {
  none: { input: [], right: [[]], wrong: [[1]] },
  named: taking(address, { street: 'High' }, { street: 1 }, { street: 'High', floor: '1' }),
  namedAgain: taking(z.object({ to: address }), { to: { street: 'High' } }, { to: {} }),
  recursive: taking(
    comment,
    { text: '', replies: [{ text: '', replies: [] }] },
    { text: '', replies: [{ text: 1, replies: [] }] },
  ),
  mutual: taking(team, { members: [{ age: 1, team: { members: [] } }] }, { members: [{ age: 1, team: 2 }] }),
  json: taking(z.json(), { a: [1, { b: [[null]] }] }),
  nested: taking(z.object({ nested }), { nested: [1, [[2]]] }, { nested: '1' }),
  boxedText: taking(boxOf(z.string()), { content: '1' }, { content: 1 }),
  boxedNumber: taking(boxOf(z.number()), { content: 1 }, { content: '1' }),
  data: taking(link.default({ $ref: '#/no' }).meta({ examples: [{ $ref: '#/no' }] }), { $ref: '#' }, { $ref: 1 }),
  date: taking(z.object({ at: z.coerce.date(), n: z.number() }), { at: '2020-01-01', n: 1 }, { at: '', n: '1' }),
  rest: taking(z.tuple([z.string()], z.number()), ['a', 1, 2], ['a', true]),
  short: taking(z.tuple([z.string(), z.number().optional()]), ['a'], [true]),
  optional: {
    input: [z.string(), z.number().optional(), z.boolean().default(true)],
    right: [['a'], ['a', 1], ['a', 1, false]],
    wrong: [[null]],
  },
  undescribed: { input: [v.string(), v.optionalAsync(v.number())], right: [['a'], ['a', 1]], wrong: [] },
  anchor: taking(describedAs({ $ref: '#n', definitions: { n: { $anchor: 'n', ...number } } }), 1, '1'),
  encoded: taking(describedAs({ $id: 'urn:x', $ref: '#/$defs/a%20b', $defs: { 'a b': number } }), 1, '1'),
  unescaped: taking(describedAs({ $ref: '#/$defs/a/b', $defs: { 'a/b': number } }), 1, '1'),
  inner: taking(describedAs({ properties: { a: number, b: { $ref: '#/properties/a' } } }), { b: 1 }, { b: '1' }),
  anyObject: taking(describedAs({ type: 'object' }), { a: 1 }, 1),
  dangling: taking(describedAs({ $ref: '#/$defs/none' }), 1),
  ...Object.fromEntries(oddNames.map((id) => [id, taking(z.literal(id).meta({ id }), id, 'other')])),
};

/** A gateway whose methods return their own names. */
function gatewayOfCases(t: ExecutionContext) {
  const system = systemAt(t, memoryHub(), 'a');
  const methods = Object.fromEntries(Object.keys(cases).map((name) => [name, () => name]));
  const listed = Object.fromEntries(Object.entries(cases).map(([name, { input }]) => [name, { input }]));
  const objects = spawnObjects(system, defineObject({ state: () => 7, methods }), 'things', { shards: 1 });
  const things = expose(objects, { watch: (state) => state, methods: listed as never });
  const api = gateway(system, { authenticate: 'public', expose: { things } });
  return { api, document: api.openApi() as { paths: object; components: { schemas: object } } };
}

/** openapi-fetch turns a tuple into an array, so only the generated type itself checks the order and the number. */
function programFor(paths: readonly string[]): string {
  const calls = Object.values(cases).flatMap(({ right, wrong }, at) => {
    const path = JSON.stringify(paths[at]);
    const post = (body: unknown, check = ''): string =>
      `client.POST(${path}, { params, body: ${JSON.stringify(body)}${check} })`;
    return [
      ...right.map((body) => `yield ${post(body, ` satisfies Body<${path}>`)};`),
      ...wrong.map((body) => `// @ts-expect-error\nvoid (() => ${post(body)});`),
    ];
  });
  return `import type { Client } from 'openapi-fetch';
    import type { paths } from './api.js';
    type Body<Path extends Exclude<keyof paths, '/things'>> =
      NonNullable<paths[Path]['post']['requestBody']>['content']['application/json'];
    const params = { query: { key: 'a b&c' } };
    export async function* run(client: Client<paths>) {
      // @ts-expect-error
      [1, 'a'] satisfies Body<'/things/optional'>;
      // @ts-expect-error
      [] satisfies Body<'/things/optional'>;
      // @ts-expect-error
      void (() => client.POST('/things/named', { params }));
      yield client.GET('/things', { params });
      yield client.POST('/things/none', { params });
      ${calls.join('\n')}
    }`;
}

secondTier('a generated client refuses wrong arguments, and calls each method', async (t) => {
  t.timeout(300_000);
  const { api, document } = gatewayOfCases(t);
  const { folder } = stageOf(t);
  const tool = (program: string, words: string) =>
    promisify(execFile)(process.execPath, [program, ...words.split(' ')], { cwd: folder });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'api.json'), JSON.stringify(document));
  writeFileSync(join(folder, 'program.mts'), programFor(Object.keys(document.paths).slice(1)));
  await tool(toolFile('openapi-typescript/bin/cli.js'), 'api.json -o api.ts');
  await tool(
    'node_modules/typescript/bin/tsc',
    '--strict --skipLibCheck --module nodenext --target es2022 program.mts',
  );
  const { run } = (await import(pathToFileURL(join(folder, 'program.mjs')).href)) as {
    run: (client: unknown) => AsyncIterable<{ data: unknown; error: unknown }>;
  };
  const baseUrl = `${await listening(t, createServer(api))}/api`;
  const results: unknown[] = [];
  for await (const { data, error } of run(createClient({ baseUrl }))) results.push(error ?? data);
  t.deepEqual(results, [7, 'none', ...Object.entries(cases).flatMap(([name, { right }]) => right.map(() => name))]);
});

test('a named schema is one component, and another of that name gets a number', (t) => {
  const names = Object.keys(gatewayOfCases(t).document.components.schemas);
  t.deepEqual(
    names.filter((name) => /^[A-Z]/.test(name)),
    ['Address', 'Team', 'Person', 'Box', 'Content', 'Box_2', 'Content_2'],
  );
  for (const name of names) t.regex(name, /^[\w.-]+$/);
});
