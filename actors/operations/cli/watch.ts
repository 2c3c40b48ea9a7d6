/**
 * `nact-groups watch`: shows a domain in the terminal or in the browser. It looks from outside: it is not a node.
 * Only its page can change data, and only with `--allow-changes`.
 */
import path from 'node:path';
import { PassThrough } from 'node:stream';
import winston from 'winston';
import { readShown } from '../checker/shown.js';
import { isAddress } from '../../../lib/shard-names.js';
import { tokenVariable } from '../inspector/asking.js';
import { openInspector } from '../inspector/inspector.js';
import { lookFromOutside } from '../inspector/outside.js';
import { listenAt } from '../inspector/server.js';
import { Watching } from '../inspector/watching.js';
import { deferred } from '../../groups/queues/deferred.js';
import { type NodeFlags, outsideOptions } from './node-flags.js';
import { printEvent } from './output.js';
import { onStopRequest } from './signals.js';
import { readTexts } from './trace-files.js';
import { lineOutput } from './watch-changes.js';
import { screenOutput } from './watch-screen.js';

/** Options of the command. */
export interface WatchCommand extends Omit<NodeFlags, 'domain'> {
  readonly domain?: string;
  readonly web?: boolean;
  readonly port: number;
  readonly host: string;
  readonly allowChanges?: boolean;
  readonly showObjects?: boolean;
  readonly shard?: string;
}

/** If no node has answered after this time, in milliseconds, a warning appears. */
const silenceMillis = 3000;

/** Watches until it is told to end. Throws if the options contradict each other. */
export async function runWatch(traces: readonly string[], options: WatchCommand): Promise<void> {
  const { domain, web = false } = options;
  if (options.allowChanges && (!web || domain === undefined))
    throw new Error('--allow-changes is for the page of a domain: give it with --web and --domain NAME');
  if (options.showObjects && (!web || domain === undefined))
    throw new Error('--show-objects is for the page of a domain: give it with --web and --domain NAME');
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
  return watchDomain({ ...options, domain });
}

function checkShard(group: string, web: boolean): void {
  if (web) throw new Error('--shard is for the terminal: the page has a field for the shard');
  if (!isAddress(group))
    throw new Error(`--shard takes the name of a shard's group, such as carts+7of64 for shard 7 of 64, not '${group}'`);
}

/** Shows the domain until the end, and always closes the connection. */
async function watchDomain(options: WatchCommand & NodeFlags): Promise<void> {
  const { web, port, host, allowChanges, showObjects, json = false, shard = null } = options;
  const isScreen = !web && process.stdout.isTTY && !json;
  const { promise: ended, resolve: end } = deferred();
  onStopRequest(() => end());
  // log lines would overwrite the tables
  const logger = isScreen ? loggerTo((text) => output.say(text)) : undefined;
  const { vantage, opened, close } = lookFromOutside({ ...outsideOptions(options), logger });
  const output = isScreen ? screenOutput(end) : lineOutput(json);
  const unanswered = setTimeout(() => {
    if (vantage.hearing().length > 0) return;
    output.say(`no node of domain '${vantage.domain}' answers yet: does one run, with the same transport and key?`);
  }, silenceMillis);
  let shown: { close(): void } | undefined;
  try {
    if (web) {
      const page = (shown = openInspector({ port, host, allowChanges, showObjects }, advice));
      page.show(vantage);
      // whoever has set the token knows it, and wants it in no log
      tellUrl(await page.url, json, process.env[tokenVariable] ? undefined : await page.privateUrl);
    } else {
      const watching = (shown = new Watching());
      watching.add(vantage);
      watching.open({ node: null, group: shard, ...output, records: () => true });
    }
    await Promise.race([ended, opened.then(() => ended)]);
  } finally {
    clearTimeout(unanswered);
    shown?.close();
    await close().finally(() => output.close());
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
  forObjects: 'To see objects, start nact-groups watch with --show-objects.',
};
