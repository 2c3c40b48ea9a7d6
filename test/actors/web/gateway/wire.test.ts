/** The curl lines and the Python client of docs/reference/wire.md, against the server that the page describes. */
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { memoryHub } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { system as systemAt } from '../../../harness/systems.js';
import { listening } from './site.js';

const page = readFileSync(new URL('../../../../../docs/reference/wire.md', import.meta.url), 'utf8');
const codeIn = (language: string): string =>
  new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, 'm').exec(page)?.[1] ?? '';

const auction = defineObject({
  state: () => ({ price: 0, leader: '', reserve: 50 }),
  methods: {
    bid(ctx, amount: number) {
      if (amount <= ctx.state.price) throw new RangeError('too low');
      Object.assign(ctx.state, { price: amount, leader: ctx.user?.id });
      return amount >= ctx.state.reserve;
    },
  },
});

/** Resolves with the gateway's URL. It loses the first `lost` answers. */
async function serve(t: ExecutionContext, lost = 0): Promise<string> {
  const system = systemAt(t, memoryHub(), 'a');
  const auctions = spawnObjects(system, auction, 'auctions', { shards: 1 });
  const api = gateway(system, {
    authenticate: ({ headers }) => (headers.authorization ? { id: headers.authorization } : undefined),
    expose: {
      auctions: expose(auctions, {
        allow: () => true,
        watch: ({ price, leader }, user) => ({ price, isMine: leader === user.id }),
        methods: { bid: { input: [z.number().int().positive()], errors: ['RangeError'] } },
      }),
    },
  });
  await auctions.ready();
  const server = createServer((request, response) => {
    if (lost-- > 0) response.end = (() => request.socket.destroy()) as never;
    api(request, response);
  });
  return `${await listening(t, server)}/api`;
}

/** The output of a program, whatever its exit status. It uses no proxy. */
function outputOf(program: string, code: string, API: string): Promise<string> {
  const env = { PATH: process.env['PATH'], API };
  return new Promise((resolve) => execFile(program, ['-c', code], { env }, (_, out, err) => resolve(out + err)));
}

function testWith(program: string): typeof test.serial.skip {
  if (!spawnSync(program, ['--version']).error) return test.serial;
  console.log(`the wire is not tried with ${program}: it is not installed`);
  return test.serial.skip;
}

testWith('curl')('the curl lines print what the page says', async (t) => {
  const lines = codeIn('sh').trim().split('\n').slice(1);
  const url = await serve(t);
  t.is(lines.length, 6);
  for (let at = 0; at < lines.length; at += 2) {
    const [output, said] = [await outputOf('sh', lines[at]!, url), lines[at + 1]!.slice(2)];
    t.true(output.split('\n').includes(said), output);
  }
});

testWith('python3')('the Python client repeats a call whose answer was lost, and it takes effect once', async (t) => {
  // a second effect would be too low
  t.is(await outputOf('python3', codeIn('python'), await serve(t, 1)), 'True\n');
});
