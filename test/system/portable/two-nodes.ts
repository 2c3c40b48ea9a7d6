/**
 * A program for the imitations. Two nodes with the default transport share a directory, write snapshots and leave. A third
 * takes over their folders. Prints what happened as JSON.
 */
import { readdirSync } from 'node:fs';
import { start } from 'nact';
import { domain, groups, leaveDomain, multicast, read, ready, spawnReplicated } from '../../../actors/index.js';
import { systemFiles } from '../../../actors/storage/disk/system-files.js';
import { rememberingLogger } from '../../harness/systems.js';

const [directory = ''] = process.argv.slice(2);
const { logger, lines } = rememberingLogger();
const name = `portable-${process.pid}`;
const quick = { discovery: 100, timeout: 20_000 };

async function startNode(node: string) {
  const system = start({ name: node }, groups({ domain: name, name: node, directory, logger, detector: quick }));
  await ready(system);
  const ref = spawnReplicated(system, (count: number, _: Uint8Array) => count + 1, 'count', {
    initialState: 0,
    durable: true,
    snapshotEvery: 5,
  });
  return { system, ref, count: await read(ref, (count) => count) };
}

const [a, b] = [await startNode('a'), await startNode('b')];
const isHeld = systemFiles.lock(`${directory}/a/nact-groups.lock`) === undefined;
for (let i = 0; i < 30; i++) await multicast(a.ref, new Uint8Array(30_000)).durable;
const refused = domain(a.system).statistics().datagramsRefused;
for (const { system } of [b, a]) await leaveDomain(system);
const c = await startNode('c');
await multicast(c.ref, new Uint8Array()).durable;
await leaveDomain(c.system);
const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((file) => file.replace(/\d+/, 'N'));
console.log(
  JSON.stringify({
    isHeld,
    refused,
    count: c.count,
    files: files.sort(),
    errors: lines.filter((line) => /^error/.test(line)),
  }),
);
