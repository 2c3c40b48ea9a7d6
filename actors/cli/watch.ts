/**
 * `nact-groups watch`: shows a domain in the terminal or in the browser. It looks from outside: it is not a node.
 * Only its page can change data, and only with `--allow-changes`.
 */
import path from 'node:path';
import { PassThrough } from 'node:stream';
import winston from 'winston';
import { readShown } from '../../lib/trace/shown.js';
import { parseShardGroup } from '../../lib/shard-names.js';
import { tokenVariable } from '../inspector/asking.js';
import { openInspector } from '../inspector/inspector.js';
import { lookFromOutside } from '../inspector/outside.js';
import { listenAt } from '../inspector/server.js';
import type { Vantage } from '../inspector/vantage.js';
import { Watching } from '../inspector/watching.js';
import { deferred } from '../queues/deferred.js';
import type { GroupsOptions } from '../types/options.js';
import { type NodeFlags, outsideOptions } from './node-flags.js';
import { printEvent } from './output.js';
import { onStopRequest } from './signals.js';
import { readTexts } from './trace-files.js';
import { screenOutput, lineOutput, type Output } from './watch-output.js';

/** Options of the command. */
export interface WatchCommand extends Omit<NodeFlags, 'domain'> {
  readonly domain?: string;
  readonly web?: boolean;
  readonly port: number;
  readonly host: string;
  readonly allowChanges?: boolean;
  readonly shard?: string;
}

/** If no node has answered after this time, in milliseconds, a warning appears. */
const silenceMillis = 3000;

/** Watches until it is told to end. Throws if the options contradict each other. */
export async function runWatch(traces: readonly string[], options: WatchCommand): Promise<void> {
  const { domain, web = false } = options;
  if (options.allowChanges && (!web || domain === undefined))
    throw new Error('--allow-changes is for the page of a domain: give it with --web and --domain NAME');
  if (options.shard !== undefined) checkShard(options.shard, web);
  if (traces.length > 0) {
    if (domain !== undefined) throw new Error('give either traces or --domain, not both');
    if (!web)
      throw new Error(
        'add --web: traces are shown in the browser only (nact-groups check checks them); to watch a domain, write --domain NAME',
      );
    return showTraces(traces, options);
  }
  if (domain === undefined) throw new Error('give the domain to watch: --domain NAME');
  const isScreen = !web && process.stdout.isTTY && options.json !== true;
  const ended = deferred();
  onStopRequest(() => ended.resolve());
  const output = isScreen ? screenOutput(ended.resolve) : lineOutput(options.json ?? false);
  try {
    // log lines would overwrite the tables
    const logger = isScreen ? loggerTo(output.say) : undefined;
    await watchDomain({ ...outsideOptions({ ...options, domain }), logger }, output, ended.promise, options);
  } finally {
    output.close();
  }
}

function checkShard(group: string, web: boolean): void {
  if (web) throw new Error('--shard is for the terminal: the page has a field for the shard');
  const { shard = 0, shards = 0 } = parseShardGroup(group) ?? {};
  if (shard >= shards)
    throw new Error(`--shard takes the name of a shard's group, such as carts+7of64 for shard 7 of 64, not '${group}'`);
}

/** Shows the domain until the end, and always closes the connection. */
async function watchDomain(
  reach: GroupsOptions,
  output: Output,
  ended: Promise<void>,
  options: WatchCommand,
): Promise<void> {
  const { vantage, opened, close } = lookFromOutside(reach);
  const unanswered = setTimeout(() => {
    if (vantage.hearing().length > 0) return;
    output.say(`no node of domain '${vantage.domain}' answers yet: does one run, with the same transport and key?`);
  }, silenceMillis);
  let hide = (): void => undefined;
  try {
    hide = options.web ? await showPage(vantage, options) : showTerminal(vantage, output, options.shard ?? null);
    await Promise.race([ended, opened.then(() => ended)]);
  } finally {
    clearTimeout(unanswered);
    hide();
    await close();
  }
}

/** A logger that passes on the text of warnings, without level and time. */
function loggerTo(say: (text: string) => void): winston.Logger {
  const stream = new PassThrough({ objectMode: true }).on('data', ({ message }: winston.LogEntry) => say(message));
  return winston.createLogger({ level: 'warn', transports: [new winston.transports.Stream({ stream })] });
}

/** Serves the page with traces only. */
async function showTraces(traces: readonly string[], { port, host, json }: WatchCommand): Promise<void> {
  const names = new Set(traces.map((file) => path.basename(file)));
  if (names.size < traces.length)
    throw new Error('two of the traces have the same file name; the page can show only one of them');
  const { texts, growing } = readTexts(traces);
  if (growing.length > 0) {
    process.stderr.write(`still being written, and shown as of the start of reading: ${growing.join(', ')}\n`);
  }
  const read = readShown(texts);
  if (!read.ok) throw new Error(read.why);
  const files = new Map(texts.map(({ file, text }) => [path.basename(file), () => text]));
  const listening = await listenAt({ port, host, names: [] }, { files, open: () => () => undefined });
  tellUrl(listening.url, json);
  const keep = setInterval(() => undefined, 2 ** 30);
  await new Promise<void>((resolve) => onStopRequest(resolve));
  clearInterval(keep);
  listening.close();
}

/** Scripts take the standard output for the address and pass it on, so the token is not in it. */
function tellUrl(url: string, json = false, privateUrl?: string): void {
  printEvent(json, url, { event: 'listening', url });
  if (privateUrl !== undefined) process.stderr.write(`with keys, jobs and locks (keep it secret): ${privateUrl}\n`);
}

const advice = {
  forToken: 'Open the second address that nact-groups watch has printed, or enter NACT_GROUPS_INSPECTOR_TOKEN.',
  forChanges: 'To change data, start nact-groups watch with --allow-changes.',
};

async function showPage(from: Vantage, { port, host, allowChanges, json }: WatchCommand): Promise<() => void> {
  const look = openInspector({ port, host, allowChanges }, advice);
  look.show(from);
  // whoever has set the token knows it, and wants it in no log
  tellUrl(await look.url, json, process.env[tokenVariable] ? undefined : await look.privateUrl);
  return look.close;
}

/** Shows the domain in the terminal until the result is called. */
function showTerminal(from: Vantage, show: Output, group: string | null): () => void {
  const watching = new Watching();
  watching.add(from);
  watching.open({ node: null, group, ...show, records: () => true });
  return () => watching.close();
}
