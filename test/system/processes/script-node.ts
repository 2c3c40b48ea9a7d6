/**
 * `script-node DOMAIN DIRECTORY PORT [script]` runs a server's module, which has no branch for scripts. With the port 0 it
 * uses the default transport. Each line on its input adds one to a counter, and the end of its input ends it.
 */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { groups, leaveDomain, tcp } from '../../../actors/index.js';
import { defineObject, rightsChanged, spawnObjects } from '../../../actors/objects/index.js';
import { jobs } from '../../../actors/toolkit/index.js';

const [domain = '', directory, port = '0', role] = process.argv.slice(2);
const transport = port === '0' ? undefined : tcp({ listen: `127.0.0.1:${port}` });
const system = start(groups({ domain, directory, transport, insecure: true, name: 'web', script: role === 'script' }));
const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const counters = spawnObjects(system, counter, 'counters', { durable: true });
const queue = jobs(system, 'pids', () => process.pid, { durable: true });
const tell = (event: object): void => void process.stdout.write(`${JSON.stringify(event)}\n`);

tell({ event: 'started' });
for await (const _ of createInterface({ input: process.stdin })) {
  await rightsChanged(system, 'ann');
  tell({ event: 'added', count: await counters.of('k').add(), worker: await queue.add(null).done });
}
await leaveDomain(system);
